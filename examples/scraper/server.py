"""Knows which pages there are, hands them out to the clients, and keeps what they found.

GET /        what is known so far, as JSON
POST /next   a client asks for a page: {"client": NAME}; the answer is {"url": URL}, or {} when there is none just now
POST /page   what it found: {"client": NAME, "url": URL, "title": TEXT, "links": [URL...]} or {"client": NAME, "url": URL, "error": TEXT}
"""

import collections
import http.server
import json
import os
import signal
import sys
import threading
import time
import urllib.parse

START = os.environ.get("START", "http://site:8000/")
SECONDS = float(os.environ.get("SECONDS_TO_SCRAPE", "10"))  # then a page is given to another client
MOST_PAGES = int(os.environ.get("MOST_PAGES", "1000"))
TRIES = 7


class Frontier:
    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.waiting = collections.deque([START])
        self.given: dict[str, float] = {}  # until when
        self.pages: dict[str, dict[str, object]] = {}
        self.seen = {START}
        self.errors: collections.Counter[str] = collections.Counter()
        self.clients: collections.Counter[str] = collections.Counter()

    def next(self) -> str:
        with self.lock:
            now = time.monotonic()
            for url in [url for url, end in self.given.items() if end < now]:
                del self.given[url]
                self.waiting.append(url)
            if not self.waiting:
                return ""
            url = self.waiting.popleft()
            self.given[url] = now + SECONDS
            return url

    def take(self, found: dict) -> None:
        with self.lock:
            url = found["url"]
            if url not in self.seen or url in self.pages:
                return  # somebody else was faster
            if "error" in found:
                self.errors[url] += 1
                if self.errors[url] < TRIES:  # On a swarm, the site may start a minute after the clients.
                    self.given[url] = time.monotonic() + 2 ** (self.errors[url] - 1)
                    return
            self.given.pop(url, None)
            if url in self.waiting:
                self.waiting.remove(url)
            self.pages[url] = {key: found[key] for key in ("title", "error") if key in found}
            self.clients[found["client"]] += 1
            for link in found.get("links", []):
                same_site = urllib.parse.urlsplit(link).netloc == urllib.parse.urlsplit(START).netloc
                if same_site and link not in self.seen and len(self.seen) < MOST_PAGES:
                    self.seen.add(link)
                    self.waiting.append(link)

    def report(self) -> dict:
        with self.lock:
            return {"scraped": len(self.pages), "left": len(self.waiting) + len(self.given), "clients": dict(self.clients), "pages": dict(self.pages)}


frontier = Frontier()


class Api(http.server.BaseHTTPRequestHandler):
    def answer(self, status: int, body: dict) -> None:
        data = (json.dumps(body, indent=1) + "\n").encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def do_GET(self) -> None:
        self.answer(200, frontier.report())

    def do_POST(self) -> None:
        try:
            body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))))
            if self.path == "/next":
                url = frontier.next()
                self.answer(200, {"url": url} if url else {})
            elif self.path == "/page":
                frontier.take(body)
                self.answer(200, {})
            else:
                self.answer(404, {"error": "unknown path: use POST /next or POST /page"})
        except (ValueError, KeyError, TypeError) as error:
            self.answer(400, {"error": f"invalid request: {error!r}"})

    def log_message(self, format: str, *args: object) -> None:
        pass


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    print(f"scraping {START}", flush=True)
    http.server.ThreadingHTTPServer(("", 8000), Api).serve_forever()
