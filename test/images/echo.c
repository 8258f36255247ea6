// A server for the tests and the benchmark of the HTTP ingress. It listens on ports 3000 and 3001, keeps
// connections alive, and exits at once on SIGTERM, so any request that still reaches it then fails.
//
//   /slow        responds after 200 ms
//   /1k          responds with 1,000 bytes
//   other paths  respond with the container's hostname and the request's headers
//
// After a WebSocket handshake, it sends back every byte. Over HTTP/2 it acts as a gRPC echo service.
#define _GNU_SOURCE
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { kBufferBytes = 20000, kFrameHeaderBytes = 9 };
enum { kData = 0, kHeaders = 1, kSettings = 4 };  // HTTP/2 frame types
enum { kEndStream = 1, kAck = 1, kEndHeaders = 4 };

static char hostname[256];
static char kilobyte[1001];

static int receive_all(int fd, void* buffer, size_t size) {
  return size == 0 || recv(fd, buffer, size, MSG_WAITALL) == (ssize_t)size;
}

static void send_frame(int fd, int type, int flags, const uint8_t* stream, const void* payload, size_t size) {
  uint8_t header[kFrameHeaderBytes] = {0, size >> 8, size & 255, type, flags};
  memcpy(header + 5, stream, 4);
  send(fd, header, sizeof header, MSG_NOSIGNAL | (size > 0 ? MSG_MORE : 0));
  send(fd, payload, size, MSG_NOSIGNAL);
}

// It never decodes headers, and sends too little data to need flow control.
static void serve_grpc(int fd) {
  static const char kResponse[] =
      "\x88\x0f\x10\x10"
      "application/grpc";  // HPACK: status 200, content-type
  static const char kTrailers[] =
      "\x00\x0bgrpc-status\x01"
      "0";
  uint8_t header[kFrameHeaderBytes] = {0}, payload[kBufferBytes];
  const uint8_t* stream = header + 5;
  if (!receive_all(fd, payload, strlen("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"))) return;
  send_frame(fd, kSettings, 0, stream, "", 0);
  while (receive_all(fd, header, sizeof header)) {
    const size_t size = header[0] << 16 | header[1] << 8 | header[2];
    const int type = header[3], flags = header[4];
    if (size > sizeof payload || !receive_all(fd, payload, size)) return;
    if (type == kSettings && !(flags & kAck)) send_frame(fd, kSettings, kAck, stream, "", 0);
    if (type == kHeaders) send_frame(fd, kHeaders, kEndHeaders, stream, kResponse, sizeof kResponse - 1);
    if (type == kData && size > 0) send_frame(fd, kData, 0, stream, payload, size);
    if ((type == kData || type == kHeaders) && (flags & kEndStream))
      send_frame(fd, kHeaders, kEndHeaders | kEndStream, stream, kTrailers, sizeof kTrailers - 1);
  }
}

// The accepted key belongs to the sample key of RFC 6455, which the tests send.
static void serve_websocket(int fd) {
  dprintf(fd,
          "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
          "Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n");
  char buffer[kBufferBytes];
  for (ssize_t count; (count = recv(fd, buffer, sizeof buffer, 0)) > 0;)
    send(fd, buffer, count, MSG_NOSIGNAL);
}

// Returns 0 when the connection has ended.
static int serve_request(int fd) {
  char request[kBufferBytes], response[2 * kBufferBytes];
  char* end = NULL;
  size_t size = 0;
  while (!end) {
    const ssize_t count = recv(fd, request + size, sizeof request - size - 1, 0);
    if (count <= 0) return 0;
    size += count;
    request[size] = 0;
    end = strstr(request, "\r\n\r\n");
  }
  *end = 0;
  if (strcasestr(request, "\nupgrade: websocket")) {
    serve_websocket(fd);
    return 0;
  }

  const char* length = strcasestr(request, "\ncontent-length:");
  ssize_t unread = length ? atoi(strchr(length, ':') + 1) - (request + size - end - 4) : 0;
  if (unread < 0) return 0;
  for (; (size_t)unread > sizeof response; unread -= sizeof response)
    if (!receive_all(fd, response, sizeof response)) return 0;
  if (!receive_all(fd, response, unread)) return 0;
  if (strstr(request, "/slow ")) usleep(200000);
  const int is_fixed = strstr(request, "/1k ") != NULL;
  const char* first = is_fixed ? "" : hostname;
  const char* second = is_fixed ? kilobyte : request;
  size = sprintf(response, "HTTP/1.1 200 OK\r\nContent-Length: %zu\r\n\r\n%s%s",
                 strlen(first) + strlen(second), first, second);
  return send(fd, response, size, MSG_NOSIGNAL) > 0;
}

static void* serve_connection(void* argument) {
  const int fd = (int)(intptr_t)argument, on = 1;
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  char start[3];
  if (recv(fd, start, sizeof start, MSG_PEEK | MSG_WAITALL) == sizeof start &&
      !memcmp(start, "PRI", sizeof start))
    serve_grpc(fd);
  else
    while (serve_request(fd)) continue;
  close(fd);
  return NULL;
}

static void start_thread(void* (*function)(void*), intptr_t argument) {
  pthread_t thread;
  if (pthread_create(&thread, NULL, function, (void*)argument) != 0) exit(1);
  pthread_detach(thread);
}

static void* listen_on(void* port) {
  const struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)(intptr_t)port)};
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  if (bind(listener, (const struct sockaddr*)&address, sizeof address) != 0 || listen(listener, 1024) != 0)
    exit(1);
  for (;;) {
    const int fd = accept(listener, NULL, NULL);
    if (fd >= 0) start_thread(serve_connection, fd);
  }
}

static void exit_at_once(int number) {
  (void)number;
  _exit(0);
}

int main(void) {
  signal(SIGTERM, exit_at_once);
  signal(SIGPIPE, SIG_IGN);
  gethostname(hostname, sizeof hostname - 2);
  strcat(hostname, "\n");
  memset(kilobyte, 'x', sizeof kilobyte - 1);
  start_thread(listen_on, 3001);
  listen_on((void*)3000);
}
