"""Keys in SoftHSM."""

from . import kms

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


def take_away(w, name):
    """Moves a token to a machine of its own, and returns that machine's SOFTHSM2_CONF.

    Each process reads every token that it sees, and a node's has 64 key pairs."""
    own, config = w.folder / f"{name}.softhsm", w.folder / f"{name}.softhsm.conf"
    if not own.exists():
        own.mkdir()
        config.write_text(f"directories.tokendir = {own}\n")
        for token in (w.folder / "softhsm").glob("*/token.object"):
            if name.ljust(32).encode() in token.read_bytes():
                token.parent.rename(own / token.parent.name)
    return str(config)


def bring_back(w, name):
    """It is back already if a restore was refused."""
    own = w.folder / f"{name}.softhsm"
    if not own.exists():
        return
    for token in own.iterdir():
        token.rename(w.folder / "softhsm" / token.name)
    own.rmdir()


def option(w, flag, name):
    """The option that puts a new key where the configuration keeps keys."""
    make = {"pkcs11": new_key, "kms": kms.new_key}.get(w.config["keys"])
    return [flag, make(w, name)] if make else []
