"""Keys in SoftHSM."""

PIN = "271828"


def new_key(w, name):
    """The URI of a key that quorate is to generate, in an empty token of its own."""
    tokens = w.folder / "softhsm"
    if not tokens.exists():
        tokens.mkdir()
        (w.folder / "softhsm.conf").write_text(f"directories.tokendir = {tokens}\n")
        (w.folder / "pin").write_text(PIN + "\n")
    w.tool(
        "softhsm2-util", "--init-token", "--free", "--label", name, "--pin", PIN, "--so-pin", PIN
    )
    return f"pkcs11:token={name};object=key?pin-source={w.folder}/pin"


def option(w, flag, name):
    """The option that puts a new key where the configuration keeps keys."""
    return [flag, new_key(w, name)] if w.config["keys"] == "pkcs11" else []
