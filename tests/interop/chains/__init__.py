"""Generated corporate chains, judged by quorate and by the verifiers of a mesh."""
