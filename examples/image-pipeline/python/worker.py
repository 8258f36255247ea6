"""The same filters with Pillow, for comparison only. If this worker dies, its current task is lost."""

import io
import os
import socket

import redis  # type: ignore[import]
from PIL import Image, ImageEnhance, ImageFilter


def apply_filter(name: str, data: bytes) -> bytes:
    image = Image.open(io.BytesIO(data)).convert("RGB")
    if name == "blur":
        image = image.filter(ImageFilter.GaussianBlur(4))
    elif name == "brightness":
        image = ImageEnhance.Brightness(image).enhance(1.25)
    elif name == "grayscale":
        image = image.convert("L")
    elif name == "resize":
        image = image.resize(((image.width + 1) // 2, (image.height + 1) // 2))
    elif name == "thumbnail":
        image.thumbnail((128, 128))
    else:
        raise ValueError(f"unknown filter {name}")
    out = io.BytesIO()
    image.save(out, "JPEG", quality=85)
    return out.getvalue()


def main() -> None:
    queue = redis.Redis(os.environ.get("REDIS_HOST", "redis"))
    worker = os.environ.get("WORKER_ID") or socket.gethostname()
    print(f"{worker} is waiting for tasks", flush=True)
    while True:
        queue.set("python:workers", "", ex=10)
        found = queue.brpop("python:tasks", 5)
        if not found:
            continue
        batch, task, name, picture = found[1].decode().split()
        said = f"{task} {worker}@python"
        try:
            result = apply_filter(name, queue.get(f"picture:{batch}:{picture}"))
            queue.set(f"result:{batch}:{task}", result, ex=3600)
        except Exception as error:
            said += f" {error}"
        queue.rpush(f"done:{batch}", said)


if __name__ == "__main__":
    main()
