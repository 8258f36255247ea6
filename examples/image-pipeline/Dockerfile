# Build stage. The compiler and headers stay out of the final image.
FROM debian:12 AS builder
RUN apt-get update && apt-get install -y --no-install-recommends g++ pkg-config libvips-dev libhiredis-dev
COPY src/ /src/
RUN g++ -std=c++20 -O2 /src/*.cc -o /image-pipeline $(pkg-config --cflags --libs vips hiredis)

# Final stage: the program and its shared libraries.
FROM debian:12-slim
RUN apt-get update && apt-get install -y --no-install-recommends libvips42 libhiredis0.14 && rm -rf /var/lib/apt/lists/*
RUN groupadd -r appuser && useradd -r -g appuser appuser
COPY --from=builder /image-pipeline /usr/local/bin/
USER appuser
WORKDIR /app
# A worker is healthy while it sends heartbeats. The first check runs early so that startup is fast.
HEALTHCHECK --interval=10s --timeout=10s --retries=3 --start-period=30s --start-interval=250ms CMD ["image-pipeline", "health"]
ENTRYPOINT ["image-pipeline"]
CMD ["worker"]
