#include "ca/model/restorable.h"

static const struct {
	const char *word, *cause, *fix;
} rows[RESTORABLE_KINDS] = {
    [RESTORABLE_OFF] = {"off", "the policy keeps no copies of the nodes' keys",
	"Turn them on: quorate policy set --key-copies yes"},
    [RESTORABLE_YES] = {"yes", "", ""},
    [RESTORABLE_ONLY_VOTER] = {"only-voter", "no other voter could restore it",
	"Add a node, or start the one that is joining."},
    [RESTORABLE_KEY_ON_VOLUME] = {"seal-key-on-volume",
	"its seal key is on its volume",
	"Move the key off the volume, as docs/how-to/seal-key.md describes."},
    [RESTORABLE_NO_COPY] = {"no-copy",
	"the current copy of its keys has not reached the other nodes",
	"It is sent within seconds while the nodes reach each other."},
    [RESTORABLE_UNSETTLED] = {"unsettled",
	"no quorum has confirmed the last change of members",
	"That takes a second while both voters run."},
    [RESTORABLE_SUSPENDED] = {"suspended", "its issuers are suspended",
	"A stolen node is replaced, not restored."},
};

const char *restorable_word(enum restorable r)
{
	return rows[r].word;
}

enum restorable restorable_of(struct span word)
{
	for (int r = 0; r < RESTORABLE_KINDS; r++)
		if (span_eq_str(word, rows[r].word))
			return (enum restorable)r;
	return RESTORABLE_OFF;
}

const char *restorable_cause(enum restorable r)
{
	return rows[r].cause;
}

const char *restorable_fix(enum restorable r)
{
	return rows[r].fix;
}
