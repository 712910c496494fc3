#!/usr/bin/env python3
"""The web page's terminal in Chromium: a shell, vi and top in a real pod, and the emulator by itself. SCREENSHOTS=folder keeps pictures."""
import json
import re

from browser import CHROMIUM, Browser
from e2e.security import pods
from lib import Server, check, done, own_mounts, skip

if not CHROMIUM:
    skip("the web page is tested in chromium")
own_mounts()
server = Server(node=True)
server.namespace("shop")
pods.make(server, "till", pods.shell("exec sleep 9999"), ns="shop")
browser = Browser(server.dir + "/browser")
browser.screen(1360, 900)
pods.wait(server, "till", lambda status: status["phase"] == "Running", ns="shop")


def open_terminal(token):
    browser.sign_in("https://127.0.0.1:6443/ui/", token)
    browser.go("/pods/shop/till?tab=Terminal")


def prints(what, command, *words):
    browser.enter(command)
    browser.shows(what, *words, within=".terminal")


def size():
    """Returns the rows and columns that the pod's terminal has."""
    size.asked += 1
    browser.enter("echo size%d $(stty size) ." % size.asked)
    pattern = r"size%d (\d+) (\d+) \." % size.asked
    browser.until("stty answers", lambda: re.search(pattern, browser.text(".terminal")))
    return tuple(map(int, re.search(pattern, browser.text(".terminal")).groups()))


size.asked = 0

print("permissions")
open_terminal(server.account_token("shop", "clerk", "view"))
browser.shows("a viewer is told what is missing", "pods/exec")
open_terminal(server.account_token("shop", "engineer", "edit"))
browser.shows("an editor must first allow changes", "this page is read-only")
browser.click(".empty button", "Allow changes")

print("a shell")
# On a busy machine, the connection opens before the browser has drawn the terminal.
browser.run("""addEventListener('submit', () => {
    const nextFrame = requestAnimationFrame;
    window.requestAnimationFrame = draw => setTimeout(() => (window.requestAnimationFrame = nextFrame)(draw), 1000);
}, {capture: true, once: true})""")
browser.click("button", "Connect")
browser.shows("it connects", "Connected", "#")
prints("it runs commands, with Unicode", "echo $((6 * 7)) $TERM blåbær 東京", "42 xterm-256color blåbær 東京")
prints("markup stays text", r"printf '<img src=x onerror=window.broken=%d>\n' 1", "<img src=x onerror=window.broken=1>")
prints("colors are drawn", r"printf '\033[38;2;1;2;3m%s%s\033[m\n' colo red", "colored")
check(browser.run("getComputedStyle([...document.querySelectorAll('.terminal span')].find(e => e.textContent === 'colored')).color") == "rgb(1, 2, 3)",
      "in the color that was asked for")
prints("a command runs", "echo slee''ping; sleep 999", "sleeping")
browser.press("c", ctrl=True)
prints("until Ctrl+C interrupts it", "echo status=$?", "status=130")
browser.press("ArrowUp")
prints("the arrow keys reach the history", "-again", "status=0-again")
prints("output scrolls back", "seq 100001 100300", "100001\n100002", "100300")
large = size()
browser.screen(900, 600)
browser.until("the pod learns of a smaller window", lambda: all(after < before for after, before in zip(size(), large)))
browser.screen(1360, 900)
browser.until("and of a larger one", lambda: size() == large)

print("full-screen programs")
prints("vi starts", "vi /tmp/note", "~\n~\n~")
check("100300" not in browser.text(".terminal"), "on a screen of its own")
browser.enter("iprice: 13")
browser.enter("second line")
browser.shows("it takes text", "second line", "I /tmp/note", within=".terminal")
browser.press("Escape")
browser.shows("Escape leaves the insert mode", "- /tmp/note", within=".terminal")
browser.enter("gg$r2")
browser.shows("it edits", "price: 12\nsecond line", within=".terminal")
browser.picture("terminal-vi")
browser.enter(":wq")
browser.shows("afterwards the shell's screen is back", "100300", within=".terminal")
prints("and the file is saved", "tr a-z A-Z </tmp/note", "PRICE: 12\nSECOND LINE")
prints("top lists the processes", "top", "PID", "sleep 9999")
browser.picture("terminal-top")
browser.screen(360, 740, dark=True)
browser.until("on a phone it fits", lambda: browser.run("document.documentElement.scrollWidth === 360"))
browser.picture("terminal-phone")
browser.click(".keys button", "^C")
browser.until("its keys stop top", lambda: browser.text(".terminal .lines").rstrip().endswith("#"))
browser.enter("exit 3")
browser.shows("the exit code is shown", "exit code 3")

print("the end of a session")
browser.screen(1360, 900)
browser.type(".command", "no-such-program")
browser.click("button", "Connect")
browser.shows("a missing program is named", "no-such-program", within=".notice, .terminal")
browser.type(".command", "sleep 7777")
browser.click("button", "Connect")
browser.shows("another session starts", "Connected")
browser.click(".tabs a", "Summary")
browser.until("leaving the tab closes its WebSocket", lambda: browser.run("true") and browser.sockets_opened == 3 == browser.sockets_closed)

print("the emulator")
CASES = [
    ("a full line wraps only at the next character", "0123456789\r\nab", ["0123456789", "ab", "", ""]),
    ("a long line wraps", "0123456789ab", ["0123456789", "ab", "", ""]),
    ("a scroll region keeps the lines outside it", "a\r\nb\r\nc\r\nd\x1b[2;3r\x1b[3;1H\nx", ["a", "c", "x", "d"]),
    ("a reverse index scrolls down", "a\r\nb\x1b[H\x1bMx", ["x", "a", "b", ""]),
    ("lines are inserted and deleted", "a\r\nb\r\nc\x1b[2H\x1b[Lx\x1b[H\x1b[M", ["x", "b", "c", ""]),
    ("characters are inserted, deleted and erased", "abcdef\r\x1b[2P\x1b[@\x1b[3G\x1b[X", [" c ef", "", "", ""]),
    ("erasing stops at the cursor", "abc\r\ndef\r\nghi\x1b[2;2H\x1b[1J", ["", "  f", "ghi", ""]),
    ("a wide character is not split", "012345678東\r\n東京\x1b[2Gx", ["012345678", "東", " x京", ""]),
    ("line drawing is translated", "\x1b(0lqk\x1b(Bq", ["┌─┐q", "", "", ""]),
    ("titles, the clipboard and direction overrides are ignored", "\x1b]0;t\x07a\x1b]52;c;eA==\x1b\\b\u202ec", ["abc", "", "", ""]),
    ("huge parameters are limited", "\x1b[99999999999;99999999999Hx\x1b[99999999999@", ["", "", "", ""]),
]
for what, output, expected in CASES:
    lines = browser.run("""import('./screen.js').then(({Screen}) => {
        const screen = new Screen(10, 4, () => {});
        for (const character of %s) screen.write(character);
        return screen.lines.map(line => line.cells.map(cell => cell.text).join('').trimEnd());
    })""" % json.dumps(output))
    check(lines == expected, "%s: %s" % (what, lines))
check(browser.run(r"""import('./screen.js').then(({Screen}) => {
    let seed = 1;
    const random = n => (seed = seed * 48271 % 2147483647) % n, screen = new Screen(10, 4, () => {});
    const pieces = [...'\x1b\r\n\b\t\x07;:?0123456789@ABCDEFGHIJKLMPSTXZbcdhlmnrsu(]東\u0301', ...Array(12).fill('\x1b['), '?1049', '?6', '?7', '38;5', '48:2'];
    for (let i = 0; i < 200000; i++) {
      random(500) ? screen.write(pieces[random(pieces.length)]) : screen.resize(10 + random(9), 2 + random(9));
      const {lines, rows, columns, x, y} = screen;
      if (lines.length !== rows || lines.some(({cells}) => cells.length !== columns) || !lines[y].cells[x]) return false;
    }
    return true;
})"""), "random output and resizing keep the screen's shape")
check(not browser.faults and not browser.run("window.broken"), "no script has failed or broken the policy " + " ".join(browser.faults[:2]))
done()
