"""The table of procedures.  Each row's function follows the manual, and tells the model."""

from collections.abc import Callable
from dataclasses import dataclass, field

from ..factors import FACTORS
from . import (
    clock,
    corporate,
    domain_file,
    federation,
    full_disk,
    issuance,
    keys,
    lost_volume,
    members,
    operators,
    recovery,
    revocation,
    seal_key,
    standby,
    start,
    suspension,
    upgrade,
    weather,
)


@dataclass
class Procedure:
    name: str
    weight: float
    run: Callable  # of the world and the inputs
    # Of the model: for each input its possible values, simplest first.  The procedure does not
    # apply if that is false, or if an input has no value.
    inputs: Callable
    only: dict = field(default_factory=dict)  # factor values without which it never applies

    def fits(self, config):
        return all(config[factor] in values for factor, values in self.only.items())

    def choices(self, model):
        if not self.fits(model.config) or bool(model.nodes) == (self.name == "init"):
            return None
        if model.suspension and self.name not in WHILE_SUSPENDED:
            return None
        inputs = self.inputs(model)
        inputs = {} if inputs is True else inputs if isinstance(inputs, dict) else None
        return inputs if inputs is not None and all(inputs.values()) else None


UPGRADED = {"origin": FACTORS["origin"][1:]}
TWO = {"signatures": ["two"]}
LONG_LIVED = {"long-lived": ["on"]}
FILES = {"keys": ["files"]}
DATA = {"installation": ["data"]}
CHART = {"installation": ["chart"]}
SHARED = DATA | LONG_LIVED
# docs/runbooks/compromised-node.md: nodes, keys and policy stay as they are during the incident.
WHILE_SUSPENDED = {
    *("lift-suspension", "make-final", "revoke-serial", "revoke-journaled", "revoke-workload"),
    *("revoke-pod", "revoke-machine", "revoke-selection", "block", "lift", "decline-step"),
    *("renew-workload", "renew-est", "issue-workloads", "issue-est", "issue-acme"),
    *("restart", "restart-all", "stop-node", "start-node", "cut-links", "heal-links", "pass-time"),
}

TABLE = [
    Procedure("init", 1, start.init, start.can_init),
    # Nodes and operators
    Procedure("admit-node", 2, members.admit, members.can_admit),
    Procedure("remove-node", 1, members.remove, members.can_remove),
    Procedure("replace-node", 1, members.replace, members.can_remove),
    Procedure("restore-node", 4, lost_volume.restore, lost_volume.can_restore),
    Procedure("roll-back-volume", 4, lost_volume.roll_back, lost_volume.can_roll_back, DATA),
    Procedure("change-address", 1, members.change_address, members.can_change_address),
    Procedure("add-operator", 1, operators.add, operators.can_add),
    Procedure("remove-operator", 1, operators.remove, operators.can_remove),
    Procedure("lower-signatures", 1, operators.lower_signatures, operators.can_lower, TWO),
    Procedure("acknowledge", 8, operators.acknowledge, operators.can_acknowledge, TWO),
    Procedure("overtake-request", 1, operators.overtake_request, operators.can_overtake, TWO),
    Procedure("outlive-request", 1, operators.outlive_request, operators.can_outlive, TWO),
    Procedure("repeat-change", 1, operators.repeat_change, operators.can_repeat, TWO),
    Procedure("apply-file", 2, domain_file.apply, domain_file.can_apply, CHART),
    Procedure("prune-file", 2, domain_file.prune, domain_file.can_prune, CHART),
    # Keys
    Procedure("rotate-issuers", 1, keys.rotate_issuers, keys.can_rotate_issuers),
    Procedure("rotate-shared", 1, keys.rotate_shared, keys.can_rotate_shared, LONG_LIVED),
    Procedure("choose-holders", 1, keys.choose_holders, keys.can_choose_holders, LONG_LIVED),
    Procedure("rotate-root-1", 3, keys.distribute_root, keys.can_distribute_root),
    Procedure("rotate-root-2", 6, keys.activate_root, keys.can_take_step(2)),
    Procedure("rotate-root-3", 6, keys.drop_old_root, keys.can_take_step(3)),
    Procedure("cancel-rotation", 1, keys.cancel_rotation, keys.can_cancel_rotation),
    Procedure("change-passphrase", 1, keys.change_passphrase, keys.can_change_passphrase, FILES),
    Procedure("change-seal-key", 2, seal_key.change, seal_key.can_change),
    # Under a corporate CA
    Procedure("renew-same-ca", 2, corporate.renew, corporate.can_renew),
    Procedure("renew-rekeyed-ca", 2, corporate.renew_rekeyed, corporate.can_renew),
    Procedure("renew-other-partition", 3, corporate.renew_elsewhere, corporate.can_move),
    Procedure("corporate-revocation", 2, corporate.be_revoked, corporate.can_be_revoked),
    Procedure("change-anchor", 2, corporate.change_anchor, corporate.can_change_anchor),
    Procedure("upload-crl", 1, corporate.upload_crl, corporate.can_upload_crl),
    # Federation
    Procedure("federate", 2, federation.add, federation.can_add),
    Procedure("partner-rotates", 4, federation.rotate, federation.can_rotate),
    Procedure("end-federation", 1, federation.remove, federation.can_remove),
    # Revocation
    Procedure("revoke-serial", 2, revocation.by_serial, revocation.can_name_serial),
    Procedure("revoke-journaled", 4, revocation.by_journaled_serial, revocation.can_name_journaled),
    Procedure("revoke-workload", 2, revocation.by_workload, revocation.can_name_workload),
    Procedure("revoke-pod", 1, revocation.by_pod, revocation.can_name_workload),
    Procedure("revoke-machine", 1, revocation.by_machine, revocation.can_name_machine),
    Procedure("revoke-selection", 2, revocation.by_selection, revocation.can_select),
    Procedure("block", 2, revocation.block, revocation.can_block),
    Procedure("lift", 5, revocation.lift, revocation.can_lift),
    Procedure("revoke-issuer", 2, revocation.of_issuer, revocation.can_revoke_issuer),
    Procedure("suspend-issuers", 4, suspension.suspend, suspension.can_suspend),
    Procedure("lift-suspension", 9, suspension.lift, suspension.can_lift),
    Procedure("decline-step", 3, suspension.decline, suspension.can_decline),
    Procedure("make-final", 3, suspension.make_final, suspension.can_make_final),
    # Recovery.  With the chart, the manual has no recover-alone or log-skip for a node of 1.0.0.
    Procedure("back-up", 1, recovery.back_up, recovery.can_back_up),
    Procedure("restore", 1, recovery.restore, recovery.can_restore),
    Procedure("restore-again", 2, recovery.restore_again, recovery.can_restore_again, SHARED),
    Procedure("restore-expired", 1, recovery.restore_expired, recovery.can_restore_expired, DATA),
    Procedure("recover-alone", 1, recovery.recover_alone, recovery.can_recover_alone),
    Procedure("name-survivor", 1, recovery.name_survivor, recovery.can_name_survivor),
    Procedure("rejoin", 3, recovery.rejoin, recovery.can_rejoin),
    Procedure("log-skip", 1, recovery.skip_entry, recovery.can_skip_entry),
    Procedure("submit-journal", 5, recovery.submit_journal, recovery.can_submit_journal),
    Procedure("switch-standby", 3, standby.switch, standby.can_switch, CHART),
    # Upgrades
    Procedure("upgrade-node", 9, upgrade.upgrade_node, upgrade.can_upgrade_node, UPGRADED),
    Procedure("roll-back-node", 2, upgrade.roll_back_node, upgrade.can_roll_back_node, UPGRADED),
    Procedure("finalize", 12, upgrade.finalize, upgrade.can_finalize, UPGRADED),
    # Clients
    Procedure("issue-workloads", 2, issuance.workloads, issuance.can_serve_workloads),
    Procedure("renew-workload", 6, issuance.renew("istio"), issuance.can_renew("istio")),
    Procedure("issue-vault", 1, issuance.enroll("vault"), issuance.can_enroll),
    Procedure("issue-ejbca", 1, issuance.enroll("ejbca"), issuance.can_enroll),
    Procedure("issue-acme", 2, issuance.enroll("acme"), issuance.can_enroll),
    Procedure("issue-est", 1, issuance.enroll("est"), issuance.can_enroll),
    Procedure("renew-est", 3, issuance.renew("est"), issuance.can_renew("est")),
    # Machines, links and clocks
    Procedure("restart", 4, weather.restart, weather.can_restart),
    Procedure("restart-all", 1, weather.restart_all, weather.can_restart_all),
    Procedure("stop-node", 2, weather.stop, weather.can_stop),
    Procedure("start-node", 6, weather.start, weather.can_start),
    Procedure("cut-links", 5, weather.cut, weather.can_cut),
    Procedure("heal-links", 5, weather.heal, weather.can_heal),
    Procedure("flap-link", 5, weather.flap, weather.can_flap),
    Procedure("set-window", 3, weather.set_window, weather.can_set_window),
    Procedure("fill-disk", 1, full_disk.fill, full_disk.can_fill),
    Procedure("pass-time", 3, weather.pass_time, weather.can_pass_time),
    Procedure("step-clock", 1, weather.step_clock, weather.can_step_clock),
    Procedure("restart-behind", 6, clock.restart_behind, clock.can_restart_behind),
]

PROCEDURES = {p.name: p for p in TABLE}
