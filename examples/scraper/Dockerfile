# Each stage builds one image. Select it with --target server, client or site.
FROM python:3.11-slim AS base
USER nobody

FROM base AS site
COPY site.py /
EXPOSE 8000
CMD ["python", "/site.py"]

FROM base AS client
COPY client.py /
CMD ["python", "/client.py"]

FROM base AS server
COPY server.py /
EXPOSE 8000
CMD ["python", "/server.py"]
