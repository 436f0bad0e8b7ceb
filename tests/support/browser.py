"""Headless Chromium for the tests of the console. It resolves only the name store.test, to loopback."""
import os
import shutil

from selenium import webdriver
from selenium.common.exceptions import StaleElementReferenceException
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By

from tests.support.cluster import wait_for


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
        self.run = self.driver.execute_script
        self.steps = 0  # clicks, filled fields and chosen files

    def look_like(self, width, scheme):
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {"width": width, "height": 860, "deviceScaleFactor": 1, "mobile": False})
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
        self.until(f"{place} loads", lambda: not self.find("[aria-busy]"))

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
            field, = self.until(f"the field {name}", lambda: self.find(f'[name="{name}"]'))
            self.run("""const [field, value] = arguments;
                field[field.type === 'checkbox' ? 'checked' : 'value'] = value;
                field.dispatchEvent(new Event('input'))""", field, value)
            self.steps += 1

    def act(self, label, within="", **values):
        """Runs an action through its dialog. Returns its result or refusal, or an empty text."""
        self.click(label, within)
        self.fill(**values)
        self.click(label, "//dialog")
        # One script, because the page may replace the dialog between two calls.
        text, = self.until(f"{label} ends", lambda: self.run("""
            const outcome = [...document.querySelectorAll('dialog > div > pre, dialog [role=alert]')];
            const hasEnded = outcome.length || !document.querySelector('dialog');
            return hasEnded ? [outcome.map(one => one.innerText.trim()).join('')] : null"""))
        self.run("document.querySelector('dialog')?.close()")
        self.until("the dialog closes", lambda: not self.find("dialog"))
        return text

    def errors(self):
        """Returns script errors and violations of the content security policy. A refused request is neither."""
        return [one["message"] for one in self.driver.get_log("browser") if one["level"] == "SEVERE" and one["source"] != "network"]
