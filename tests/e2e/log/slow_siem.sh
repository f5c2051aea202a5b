#!/bin/bash
# A receiver of audit.url that takes events, but too few.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
must "the clock can be set" clock_make

# While the file "throttle" exists, it refuses every second request.  While "slow" does, it answers late.
cat >"$T/siem.py" <<'END'
import http.server, itertools, os, sys, time
turn = itertools.count()
class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        event = self.rfile.read(int(self.headers["Content-Length"]))
        refuses = os.path.exists(sys.argv[2]) and next(turn) % 2
        if os.path.exists(sys.argv[3]):
            time.sleep(0.5)
        if not refuses:
            os.write(1, event)
        self.send_response(429 if refuses else 200)
        self.send_header("Content-Length", "0")
        self.send_header("Connection", "close")
        self.end_headers()
http.server.HTTPServer((sys.argv[1], 8088), Receiver).serve_forever()
END
"${TIED[@]}" python3 "$T/siem.py" "$NET.200" "$T"/{throttle,slow} >"$T/events" 2>"$T/log/siem" &
PID[siem]=$!
must "the receiver listens" wait_for 10 port_open "$NET.200" 8088
must "east posts to it" domain_new east --set "audit.url=http://$NET.200:8088/" --set audit.batch=1
must "east's tokens are taken" cluster_keys east
must "east stops" node_stop east
must "much is logged meanwhile" quorate-fill --count 300 "$T/east"
touch "$T/throttle"
node_start east
must "east is ready" node_wait east
check "a short backlog is no alarm" stays 2 alarm_over east audit.url

clock_set 60
check "a minute's backlog is one" wait_for 20 alarms east 'audit.url has the log up to index .*HTTP 429'
check "which lasts, although events are accepted" stays 3 alarms east audit.url
same "the alert's metric is set" 1 "$(metric east audit_url_failing)"
mv "$T/throttle" "$T/slow"
check "a receiver that refuses nothing keeps it too" wait_for 20 alarms east 'audit.url .*too slowly'
rm "$T/slow"
check "the alarm ends" wait_for 30 alarm_over east audit.url
check "and no event is missing" wait_for 10 events_whole "$T/events"
finish
