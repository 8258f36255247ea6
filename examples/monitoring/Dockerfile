FROM debian:12-slim
RUN apt-get update && apt-get install -y --no-install-recommends prometheus && rm -rf /var/lib/apt/lists/*
RUN mkdir /data && chown nobody /data
USER nobody
ENTRYPOINT ["prometheus", "--config.file=/etc/monitoring/prometheus.yml", "--storage.tsdb.path=/data"]
