"""Asks the server for a page, reads its title and links, tells the server, and asks again."""

import html.parser
import json
import os
import signal
import socket
import sys
import time
import urllib.parse
import urllib.request

SERVER = os.environ.get("SERVER", "http://server:8000")
NAME = socket.gethostname()


class Reader(html.parser.HTMLParser):
    def __init__(self) -> None:
        super().__init__()
        self.title, self.links, self.in_title = "", [], False  # type: str, list[str], bool

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.in_title = tag == "title"
        target = dict(attrs).get("href") if tag == "a" else None
        if target:
            self.links.append(target)

    def handle_endtag(self, tag: str) -> None:
        self.in_title = False

    def handle_data(self, data: str) -> None:
        if self.in_title:
            self.title += data


def ask(path: str, body: dict) -> dict:
    request = urllib.request.Request(SERVER + path, json.dumps({"client": NAME, **body}).encode(), {"Content-Type": "application/json"})
    with urllib.request.urlopen(request, timeout=10) as answer:
        return json.load(answer)


def scrape(url: str) -> dict:
    try:
        with urllib.request.urlopen(url, timeout=10) as page:
            reader = Reader()
            reader.feed(page.read(10 << 20).decode(page.headers.get_content_charset() or "utf-8", "replace"))
    except (OSError, ValueError) as error:
        return {"url": url, "error": str(error)}
    links = [urllib.parse.urldefrag(urllib.parse.urljoin(url, link)).url for link in reader.links]
    return {"url": url, "title": reader.title.strip(), "links": links}


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    while True:
        try:
            url = ask("/next", {}).get("url")
            if url:
                found = scrape(url)
                ask("/page", found)
                print(url, found.get("title") or found.get("error"), flush=True)
                continue
        except (OSError, ValueError) as error:
            print(f"failed to reach the server: {error}", flush=True)
        time.sleep(0.5)


if __name__ == "__main__":
    main()
