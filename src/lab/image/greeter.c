/* "saludos", the web server in the demo images of a lab. It responds to any request on port 3000 with its
 * hostname and version. Version 3 exits at startup, to demonstrate a rollback. Each connection has its own
 * process, so an idle client blocks no other. On SIGTERM, the server finishes the open requests and exits.
 */
#define _GNU_SOURCE
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

enum { kPort = 3000, kTimeoutSeconds = 2, kRequestBytes = 8192 };

static volatile sig_atomic_t stopping;

static void stop(int number) {
  (void)number;
  stopping = 1;
}

static void respond(int client, const char* version) {
  char request[kRequestBytes + 1];
  char host[256] = "";
  char body[400];
  char out[600];
  size_t used = 0;
  const struct timeval timeout = {.tv_sec = kTimeoutSeconds};
  setsockopt(client, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  do {
    const ssize_t n = recv(client, request + used, kRequestBytes - used, 0);
    if (n <= 0) return;
    used += (size_t)n;
    request[used] = 0;
  } while (!strstr(request, "\r\n\r\n") && used < kRequestBytes);
  gethostname(host, sizeof host - 1);
  snprintf(body, sizeof body, "Saludos desde %s, version %s\n", host, version);
  snprintf(out, sizeof out,
           "HTTP/1.1 200 OK\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: %zu\r\n"
           "Connection: close\r\n\r\n%s",
           strlen(body), body);
  send(client, out, strlen(out), MSG_NOSIGNAL);
}

static int open_listener(void) {
  const struct sockaddr_in6 address = {
      .sin6_family = AF_INET6, .sin6_port = htons(kPort), .sin6_addr = IN6ADDR_ANY_INIT};
  const struct sockaddr_in address_v4 = {.sin_family = AF_INET, .sin_port = htons(kPort)};
  const int one = 1;
  const int zero = 0;
  int server = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int is_dual_stack = server >= 0;
  if (!is_dual_stack) server = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  setsockopt(server, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
  if (is_dual_stack) setsockopt(server, IPPROTO_IPV6, IPV6_V6ONLY, &zero, sizeof zero);
  const int bound = is_dual_stack ? bind(server, (const struct sockaddr*)&address, sizeof address)
                                  : bind(server, (const struct sockaddr*)&address_v4, sizeof address_v4);
  if (bound || listen(server, 128)) {
    perror("saludos: listen");
    exit(1);
  }
  return server;
}

int main(void) {
  const char* version = getenv("VERSION") ? getenv("VERSION") : "?";
  const struct sigaction on_stop = {.sa_handler = stop};
  sigset_t stop_signals;
  sigset_t none;
  setvbuf(stdout, NULL, _IOLBF, 0);
  if (strcmp(version, "3") == 0) {
    fprintf(stderr, "saludos: /etc/saludos.conf: no such file\n");
    return 1;
  }
  signal(SIGCHLD, SIG_IGN);
  sigemptyset(&none);
  sigemptyset(&stop_signals);
  sigaddset(&stop_signals, SIGTERM);
  sigaddset(&stop_signals, SIGINT);
  sigprocmask(SIG_BLOCK, &stop_signals, NULL); /* They are delivered only in ppoll(). */
  sigaction(SIGTERM, &on_stop, NULL);
  sigaction(SIGINT, &on_stop, NULL);
  const int server = open_listener();
  printf("saludos, version %s, listens on port %d\n", version, kPort);
  struct pollfd listener = {.fd = server, .events = POLLIN};
  while (!stopping) {
    if (ppoll(&listener, 1, NULL, &none) <= 0) continue;
    const int client = accept(server, NULL, NULL);
    if (client < 0) continue;
    if (fork() == 0) {
      close(server);
      respond(client, version);
      _exit(0);
    }
    close(client);
  }
  close(server);
  while (wait(NULL) > 0) continue;
  return 0;
}
