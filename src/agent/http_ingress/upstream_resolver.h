// Resolves the names of upstreams with the host's resolver. The proxy cannot do that itself, because its
// packet filter must know each address. Lookups run in the background, so a slow name server delays no other
// route.
#pragma once
#include "agent/http_ingress/route_endpoints.h"
#include "io/cancel_token.h"
#include "io/event.h"

namespace panal {

// Returns the usable addresses of a name, and fails if there is none.
Task<Result<std::vector<std::string>>> resolve_upstream(ProxyHost& host, std::string name);

class UpstreamResolver {
 public:
  UpstreamResolver(Loop& loop, ProxyHost& host, CancelToken& stop, std::function<void()> on_changed)
      : loop_(loop), host_(host), stop_(stop), on_changed_(std::move(on_changed)) {}

  // Starts the lookups that are due, and returns the latest results. It waits briefly for new names, so that
  // a restarted daemon does not take their servers from the proxy.
  Task<UpstreamAddresses> resolve(std::set<std::string> names);

 private:
  struct Lookup {
    MonoTime due_at = {}, succeeded_at = {};
  };
  Task<void> run();

  Loop& loop_;
  ProxyHost& host_;
  CancelToken& stop_;
  const std::function<void()> on_changed_;
  std::map<std::string, Lookup> lookups_;
  UpstreamAddresses addresses_;
  bool is_running_ = false;
  Event finished_;
  Scope scope_;
};

}  // namespace panal
