# shellcheck shell=bash
# For scripts that run Prometheus or promtool.  Source it after tests/lib.sh.

# Unpacks them without installing their package, which would start a service.
# Debian 13 has promtool in a package of its own.  Reports a skip if it fails.
prometheus_need() {
	local deb
	if command -v promtool >/dev/null && command -v prometheus >/dev/null; then return; fi
	(cd "$T" && { online apt-get download promtool; online apt-get download prometheus; } &&
		for deb in prom*.deb; do dpkg-deb -x "$deb" prometheus || exit; done) >"$T/said" 2>&1 &&
		PATH=$T/prometheus/usr/bin:$PATH && promtool --version >/dev/null && return
	echo "skip what Prometheus says: it is not installed, and cannot be had: $(tail -n 1 "$T/said")"
	return 1
}
