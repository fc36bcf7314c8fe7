#!/usr/bin/env python3
"""Prints, as JSON, what a view shows at 1280 by 800 without scrolling.

    first_screen.py SIGN_IN_ADDRESS VIEW_ADDRESS PICTURE
"""
import json
import sys

from browser import Browser

VISIBLE = """
const visible = selector => [...document.querySelectorAll(selector)].filter(element => {
  const box = element.getBoundingClientRect();
  return box.height > 0 && box.top >= 0 && box.bottom <= innerHeight && box.right <= innerWidth;
}).map(element => element.textContent);
return {reasons: visible('.reason'), entries: visible('dd'), commands: visible('dd code'),
        errorBars: visible('svg rect.client-5xx:has(title)').length}"""


def main() -> None:
    sign_in, view, picture = sys.argv[1:]
    with Browser() as browser:
        browser.command("Emulation.setDeviceMetricsOverride", width=1280, height=800, deviceScaleFactor=1, mobile=False)
        browser.open(sign_in)
        browser.open(view)
        browser.picture(picture, whole=False)
        print(json.dumps(browser.run(VISIBLE)))


if __name__ == "__main__":
    main()
