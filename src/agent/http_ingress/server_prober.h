// Checks what nothing else shows: whether the proxy can connect to the servers on the host and the LAN, and
// whether it accepts the certificates that it verifies. The result affects only the status, and never which
// servers get requests.
#pragma once
#include <functional>
#include <span>

#include "agent/http_ingress/server_tracker.h"
#include "io/cancel_token.h"
#include "io/loop.h"

namespace panal {

class ServerProber {
 public:
  ServerProber(Loop& loop, ProxyHost& host, CancelToken& stop, std::function<void()> on_changed)
      : loop_(loop), host_(host), stop_(stop), on_changed_(std::move(on_changed)) {}

  // Starts the probes that are due, from the proxy's namespace. Its filter must already admit the servers.
  void probe(std::string ns_path, std::span<const HttpRoute> backends, const ServersByBackend& servers);
  // Returns an empty string unless all servers of the route have failed twice in a row.
  std::string error(const std::string& route_id) const;

 private:
  struct Probe {
    std::set<ProxyServer> servers;
    bool is_external = false;
    std::string tls_name = {};  // Empty unless the proxy verifies the servers.
    MonoTime due_at = {};
    bool has_failed = false;
    std::string error = {};
  };
  Task<void> run();
  Task<Result<>> connect_to_any(Probe probe);
  static std::string describe_failure(const Probe& probe, const Error& error);

  Loop& loop_;
  ProxyHost& host_;
  CancelToken& stop_;
  const std::function<void()> on_changed_;
  std::string ns_path_;
  std::map<std::string, Probe> probes_;  // By route ID.
  bool is_running_ = false;
  Scope scope_;
};

}  // namespace panal
