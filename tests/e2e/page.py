"""A browser that does as the lines on standard input say, and answers each with
one line: what it found in JSON, or "no" and why.  Chromium is spoken to over a
pipe, in its own protocol: nothing but Python's library is needed.

    open URL                 and begin to count requests anew
    until EXPRESSION         wait up to ten seconds until that is true
    size WIDTH HEIGHT light|dark
    shot FILE                a picture (PNG) of what is to be seen
    keys TEXT                type it; \\n is Enter
    hosts                    who was asked for anything, and what was complained of
"""
import base64
import json
import os
import subprocess
import sys
import tempfile
import time


class Browser:
    def __init__(self, program, keys, folder):
        ours, theirs = os.pipe(), os.pipe()  # commands, answers

        def pipes():
            os.dup2(os.dup(ours[0]), 3)
            os.dup2(os.dup(theirs[1]), 4)

        self.process = subprocess.Popen(
            [program, "--headless", "--disable-gpu", "--no-first-run",
             "--disable-background-networking", "--disable-component-update",
             "--disable-sync", "--disable-quic", "--hide-scrollbars",
             "--no-proxy-server", "--remote-debugging-pipe",
             "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*",
             "--user-data-dir=" + folder,
             # The nodes' own keys, and no others.
             "--ignore-certificate-errors-spki-list=" + keys]
            # Root's browser does not start otherwise.
            + (["--no-sandbox"] if os.geteuid() == 0 else []),
            close_fds=False, preexec_fn=pipes, stderr=subprocess.DEVNULL)
        os.close(ours[0])
        os.close(theirs[1])
        self.to, self.back = os.fdopen(ours[1], "wb"), os.fdopen(theirs[0], "rb")
        self.number, self.unread = 0, b""
        self.hosts, self.complaints = set(), []
        self.session = None
        target = self.call("Target.createTarget", url="about:blank")["targetId"]
        self.session = self.call(
            "Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
        for domain in "Page", "Network", "Log", "Runtime":
            self.call(domain + ".enable")

    def heard(self, event):
        params = event.get("params", {})
        if event.get("method") == "Network.requestWillBeSent":
            self.hosts.add(params["request"]["url"].split("/")[2])
        elif event.get("method") == "Log.entryAdded":
            self.complaints.append(params["entry"]["text"])
        elif event.get("method") == "Runtime.exceptionThrown":
            details = params["exceptionDetails"]
            self.complaints.append(
                details.get("exception", {}).get("description", details["text"]))

    def call(self, method, **params):
        self.number += 1
        message = {"id": self.number, "method": method, "params": params}
        if self.session:
            message["sessionId"] = self.session
        self.to.write(json.dumps(message).encode() + b"\0")
        self.to.flush()
        while True:
            while b"\0" not in self.unread:
                part = os.read(self.back.fileno(), 1 << 16)
                if not part:
                    raise RuntimeError("the browser has ended")
                self.unread += part
            one, self.unread = self.unread.split(b"\0", 1)
            answer = json.loads(one)
            if answer.get("id") != self.number:
                self.heard(answer)
            elif "error" in answer:
                raise RuntimeError(answer["error"]["message"])
            else:
                return answer["result"]

    def value(self, expression):
        result = self.call("Runtime.evaluate", expression=expression,
                           returnByValue=True, awaitPromise=True)
        if "exceptionDetails" in result:
            return None
        return result["result"].get("value")

    def do_open(self, url):
        self.hosts, self.complaints = set(), []
        self.call("Page.navigate", url="about:blank")
        self.call("Page.navigate", url=url)

    def do_until(self, expression):
        end = time.monotonic() + 10
        while not (value := self.value(expression)):
            if time.monotonic() > end:
                raise RuntimeError("not within ten seconds; the page says: %s %s" % (
                    self.value("document.body.innerText"), self.complaints))
            time.sleep(0.02)
        return value

    def do_size(self, text):
        width, height, colours = text.split()
        self.call("Emulation.setDeviceMetricsOverride", width=int(width),
                  height=int(height), deviceScaleFactor=1, mobile=int(width) < 600)
        self.call("Emulation.setEmulatedMedia", features=[
            {"name": "prefers-color-scheme", "value": colours}])

    def do_shot(self, file):
        shot = self.call("Page.captureScreenshot")
        with open(file, "wb") as out:
            out.write(base64.b64decode(shot["data"]))

    def do_keys(self, text):
        for key in text.replace("\\n", "\r"):
            name = {"\r": "Enter", "\x1b": "Escape"}.get(key, key)
            self.call("Input.dispatchKeyEvent", type="keyDown", key=name, text=key)
            self.call("Input.dispatchKeyEvent", type="keyUp", key=name)

    def do_hosts(self, _):
        return [sorted(self.hosts), self.complaints]


with tempfile.TemporaryDirectory() as home:
    browser = Browser(sys.argv[1], sys.argv[2], home)
    for line in sys.stdin:
        verb, _, rest = line.rstrip("\n").partition(" ")
        try:
            said = json.dumps(getattr(browser, "do_" + verb)(rest))
        except RuntimeError as why:
            said = "no " + json.dumps(str(why))
        print(said, flush=True)
    browser.process.kill()
    browser.process.wait()
