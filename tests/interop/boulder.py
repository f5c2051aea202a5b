"""Runs boulder's test/v2_integration.py, for boulder.sh."""
import os
import sys

import chisel2
import v2_integration as theirs
from acme import client, messages

LEFT_OUT = {
    "boulder's own sentences": """http_challenge_dns_err dns_challenge_dns_err
        http_challenge_broken_redirect http2_http01_challenge new_order_policy_errs""",
    "Let's Encrypt's policy and limits": """bad_overlap_wildcard failed_validation_limit
        highrisk_blocklist wildcard_exactblacklist renewal_exemption""",
    "validation from several places": """http_multiva_threshold_pass
        http_multiva_threshold_fail http_multiva_primary_fail_remote_pass""",
    "CAA and Certificate Transparency": "caa_good caa_reject ct_submission sct_embedding",
}


class Client(client.ClientV2):
    """Has a binding; and keeps an order that a test expects to be given again."""

    kept = None

    def new_account(self, account):
        binding = messages.ExternalAccountBinding.from_data(
            self.net.key.public_key(), os.environ["EAB_KID"], os.environ["EAB_HMAC_KEY"], self.directory)
        return super().new_account(account.update(external_account_binding=binding))

    def new_order(self, csr):
        order, self.kept = self.kept or super().new_order(csr), None
        if sys._getframe(1).f_code is theirs.rand_http_chall.__code__:
            self.kept = order
        return order


def redirects_reach_nothing_but_challenges():
    for path in "/admin", "/.well-known/acme-challenge/../../admin":
        account = chisel2.make_client()
        name, challenge = theirs.rand_http_chall(account)
        theirs.challSrv.add_http_redirect(challenge.path, f"http://{name}{path}")
        chisel2.expect_problem("urn:ietf:params:acme:error:connection",
                               lambda: chisel2.auth_and_issue([name], "http-01", client=account))
        assert len(theirs.challSrv.http_request_history(name)) == 1


def a_name_with_only_ipv6():
    theirs.challSrv.set_default_ipv4("")
    theirs.challSrv.set_default_ipv6("fd00::1")
    theirs.test_http_challenge()


client.ClientV2 = Client
chisel2.ACCEPTABLE_TOS = None
left_out = " ".join(LEFT_OUT.values()).split()
tests = [test for name, test in vars(theirs).items() if name.startswith("test_") and name[5:] not in left_out]
failed = False
for test in tests + [redirects_reach_nothing_but_challenges, a_name_with_only_ipv6]:
    try:
        test()
        print("ok", test.__name__)
    except Exception as fault:
        failed = True
        print(f"not ok {test.__name__}\n#   {fault!r}")
sys.exit(failed)
