"""Headless Chromium for the tests of the console. It resolves only the name store.test, to loopback."""
import os
import shutil

from selenium import webdriver
from selenium.common.exceptions import StaleElementReferenceException
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By

from tests.support.cluster import wait_for

# Logs each request that may change something, with a hash of its body. While `held` is a list, such requests wait in it.
WATCH_REQUESTS = r"""
    const hash = text => [...text].reduce((sum, one) => (sum * 31 + one.codePointAt(0)) % 1e9, 0);
    const note = (what, body, send) => {
        console.debug(`sent ${what} ${typeof body === "string" ? hash(body) : body?.size}`);
        if (window.held) window.held.push(send); else send();
    };
    const {setRequestHeader, send} = XMLHttpRequest.prototype, plainFetch = fetch;
    XMLHttpRequest.prototype.setRequestHeader = function (name, value) { this[name] = value; setRequestHeader.call(this, name, value); };
    XMLHttpRequest.prototype.send = function (body) {
        const reads = /GET|HEAD/.test(this["Pass-Method"]) || /(^|&)Action=(List|Get(?!CallerIdentity))/.test(body);
        if (reads) send.call(this, body); else note(`${this["Pass-Method"]} ${this["Pass-Target"]}`, body, () => send.call(this, body));
    };
    window.fetch = (url, options) => {
        const reads = options?.method !== "POST" || /sizes|audit.records/.test(url) || /^""$|"only_plan"|"action":"(show|LIST)"/i.test(options.body);
        return reads ? plainFetch(url, options) : new Promise(resolve => note(url, options.body, () => resolve(plainFetch(url, options))));
    };"""


class Browser:
    def __init__(self, downloads):
        options = webdriver.ChromeOptions()
        # Debian's wrapper in /usr/bin does not exec the browser, which would then outlive the driver.
        options.binary_location = shutil.which("chromium-headless-shell", path=f"/usr/lib/chromium:{os.environ['PATH']}")
        for flag in ["headless", "disable-gpu", "disable-quic", "no-first-run", "disable-background-networking", "disable-component-update",
                     "disable-sync", "disable-dev-shm-usage", "no-proxy-server",
                     "host-resolver-rules=MAP store.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                     *(["no-sandbox"] if os.geteuid() == 0 else [])]:
            options.add_argument("--" + flag)
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        self.driver = webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)
        self.driver.execute_cdp_cmd("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(downloads)})
        self.driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": f"{{{WATCH_REQUESTS}}}"})
        self.log = []
        self.run = self.driver.execute_script
        self.steps = 0  # clicks, filled fields and chosen files

    def look_like(self, width, scheme):
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {"width": width, "height": 800, "deviceScaleFactor": 1, "mobile": False})
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": scheme}]})

    def text(self):
        return self.run("return document.body ? document.body.innerText : ''")

    def find(self, selector):
        return self.driver.find_elements(By.CSS_SELECTOR, selector)

    def until(self, what, look, seconds=30):
        try:
            return wait_for(what, seconds, look, every=0.05)
        except AssertionError as late:
            raise AssertionError(f"{late}; the page says:\n{self.text()[:2000]}") from None

    def see(self, words, seconds=30):
        self.until(repr(words), lambda: words in self.text(), seconds)

    def go(self, place):
        self.driver.execute_async_script("location.hash = arguments[0]; setTimeout(arguments[1], 50)", place)
        self.settle()

    def settle(self):
        self.until("the page loads", lambda: self.driver.execute_async_script("""const [done] = arguments, began = Date.now();
            const look = () => !document.querySelector('[aria-busy]') ? done(true) : Date.now() - began > 1000 ? done(false) : setTimeout(look, 10);
            requestAnimationFrame(look)"""))

    def click(self, label, within=""):
        """`within` is the XPath of a part of the page."""
        def attempt():
            found = self.driver.find_elements(By.XPATH, f'{within}//*[self::a or self::button][.="{label}" and not(@disabled)]')
            try:
                return found and not found[0].click()
            except StaleElementReferenceException:
                return False
        self.until(f"a click on {label}", attempt)
        self.steps += 1

    def select(self, *keys):
        for key in keys:
            self.until(f"the row {key}", lambda: self.find(f'[aria-label="Select {key}"]'))[0].click()
            self.steps += 1

    def upload(self, file):
        self.until("the file picker", lambda: self.find("[type=file]"))[0].send_keys(str(file))
        self.steps += 2  # the button, and the choice

    def copy(self, label, within=""):
        """Returns what the button has put on the clipboard."""
        self.driver.execute_cdp_cmd("Browser.grantPermissions", {"permissions": ["clipboardReadWrite", "clipboardSanitizedWrite"]})
        self.click(label, within)
        self.until("the button's confirmation", lambda: self.find(".copied"))
        return self.run("return navigator.clipboard.readText()")

    def fill(self, **values):
        for name, value in values.items():
            field, = self.until(f"the field {name}", lambda: self.find(f'dialog [name="{name}"], body:not(:has(dialog)) [name="{name}"]'))
            self.run("""const [field, value] = arguments;
                field[field.type === 'checkbox' ? 'checked' : 'value'] = value;
                field.dispatchEvent(new Event('input'))""", field, value)
            self.steps += 1

    def values(self):
        """Returns what the fields of the dialog show."""
        return self.run("""return Object.fromEntries([...document.querySelectorAll('dialog [name]')].map(
            one => [one.name, one.type === 'checkbox' ? one.checked ? 'yes' : '' : one.value]))""")

    def dialog(self):
        self.settle()
        return self.run("return document.querySelector('dialog').innerText")

    def submit(self, clicks=1):
        """Returns the dialog's refusal or the result that it keeps. If it closes, the text is empty."""
        self.settle()
        is_plan = self.run("""const button = document.querySelector('dialog form > .row > :last-child');
            if (!button) return false;
            for (let click = 0; click < arguments[0]; click++) button.click();
            return button.innerText === 'Show plan'""", clicks)
        self.steps += 1
        self.settle()
        return self.submit(clicks) if is_plan and not self.find("dialog [role=alert]") else self.outcome()

    def outcome(self):
        # One script, because the page may replace the dialog between two calls.
        return self.until("the action ends", lambda: self.run("""
            const outcome = document.querySelector('dialog > div > pre') ?? document.querySelector('dialog > div > p, dialog [role=alert]');
            return outcome ? [outcome.innerText.trim()] : document.querySelector('dialog') ? null : ['']"""))[0]

    def dismiss(self):
        self.run("[...document.querySelectorAll('dialog button')].find(one => ['Close', 'Cancel'].includes(one.innerText))?.click()")
        self.until("the dialog closes", lambda: not self.find("dialog"))

    def act(self, label, within="", **values):
        """Runs an action through its dialog. Returns what submit() does."""
        self.click(label, within)
        self.fill(**values)
        text = self.submit()
        self.dismiss()
        return text

    def result(self):
        """Returns what the page says about the last action."""
        return self.run("return document.querySelector('.results')?.innerText ?? ''")

    def hold_requests(self):
        """Makes the requests that may change something wait."""
        self.run("window.held = []")

    def release_requests(self):
        self.until("a request", lambda: self.run("return held.length"))
        self.run("const all = held; held = null; all.forEach(send => send())")

    def take_log(self, is_wanted):
        self.log += self.driver.get_log("browser")
        taken, self.log = [one["message"] for one in self.log if is_wanted(one)], [one for one in self.log if not is_wanted(one)]
        return taken

    def sent(self):
        """Returns the requests since the last call that may have changed something."""
        return [one.partition('"sent ')[2] for one in self.take_log(lambda one: '"sent ' in one["message"])]

    def errors(self):
        """Returns script errors and violations of the content security policy. A refused request is neither."""
        found = self.take_log(lambda one: one["level"] == "SEVERE" and one["source"] != "network")
        self.log = []
        return found
