"""A browser that does as the lines on standard input say, and answers each with
one line: what it found in JSON, or "no" and why.  Chromium is spoken to over a
pipe, in its own protocol: nothing but Python's library is needed.

    open URL                 and begin to count requests anew
    until EXPRESSION         wait up to ten seconds until that is true
    size WIDTH HEIGHT light|dark
    shot FILE                a picture (PNG) of what is to be seen
    whole FILE               the same of the whole page
    keys TEXT                type it; \\n is Enter, and \\t is Tab
    click SELECTOR           with the mouse, once it is there
    download FILE SELECTOR   click, and move what the browser saves to FILE
    flaws                    what page_flaws.js finds at this size
    block [PATTERN]          requests for such URLs fail from now on
    delay MILLISECONDS       every response takes that long
    tab                      go on in a new tab
    hosts                    who was asked for anything, and what was complained of
"""
import base64
import json
import os
import shutil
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
        self.session, self.width = None, 0
        self.downloads = os.path.join(folder, "downloads")
        self.saved = []
        self.call("Browser.setDownloadBehavior", behavior="allowAndName",
                  downloadPath=self.downloads, eventsEnabled=True)
        self.do_tab("")

    def do_tab(self, _):
        self.session = None
        target = self.call("Target.createTarget", url="about:blank")["targetId"]
        self.session = self.call(
            "Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
        for domain in "Page", "Network", "Log", "Runtime":
            self.call(domain + ".enable")

    def heard(self, event):
        params = event.get("params", {})
        if event.get("method") == "Network.requestWillBeSent":
            url = params["request"]["url"]
            if not url.startswith("data:"):  # the browser's own icons
                self.hosts.add(url.split("/")[2])
        elif event.get("method") == "Browser.downloadProgress":
            if params["state"] == "completed":
                self.saved.append(params["guid"])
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
        self.width = int(width)
        self.call("Emulation.setDeviceMetricsOverride", width=int(width),
                  height=int(height), deviceScaleFactor=1, mobile=int(width) < 600)
        self.call("Emulation.setEmulatedMedia", features=[
            {"name": "prefers-color-scheme", "value": colours}])

    def do_whole(self, file):
        height = self.value("document.documentElement.scrollHeight")
        self.do_shot(file, captureBeyondViewport=True, clip={
            "x": 0, "y": 0, "width": self.width, "height": height, "scale": 1})

    def do_shot(self, file, **how):
        shot = self.call("Page.captureScreenshot", **how)
        with open(file, "wb") as out:
            out.write(base64.b64decode(shot["data"]))

    def do_keys(self, text):
        for key in text.replace("\\n", "\r").replace("\\t", "\t"):
            name, code = {"\r": ("Enter", 13), "\t": ("Tab", 9)}.get(key, (key, 0))
            self.call("Input.dispatchKeyEvent", type="keyDown", key=name, text=key,
                      windowsVirtualKeyCode=code)
            self.call("Input.dispatchKeyEvent", type="keyUp", key=name)

    def do_click(self, selector):
        x, y = self.do_until(
            "{ const e = document.querySelector(%s); e.scrollIntoView({block: 'nearest'});"
            "const r = e.getClientRects()[0]; [r.x + r.width / 2, r.y + r.height / 2] }"
            % json.dumps(selector))
        for kind in "mousePressed", "mouseReleased":
            self.call("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=1)
        self.call("Input.dispatchMouseEvent", type="mouseMoved", x=0, y=0)

    def do_download(self, text):
        file, _, selector = text.partition(" ")
        self.do_click(selector)
        end = time.monotonic() + 10
        while not self.saved:
            text = self.value("document.body.innerText")  # and reads the events
            if time.monotonic() > end:
                raise RuntimeError("nothing was saved; the page says: %s" % text)
            time.sleep(0.02)
        shutil.move(os.path.join(self.downloads, self.saved.pop()), file)

    def do_flaws(self, _):
        with open(os.path.join(os.path.dirname(__file__), "page_flaws.js")) as source:
            return self.value("{ %s; flaws(%d) }" % (source.read(), self.width))

    def do_block(self, pattern):
        self.call("Network.setBlockedURLs", urls=pattern.split())

    def do_delay(self, ms):
        self.call("Network.emulateNetworkConditions", offline=False, latency=int(ms),
                  downloadThroughput=-1, uploadThroughput=-1)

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
