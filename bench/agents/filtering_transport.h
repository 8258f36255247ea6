// A Transport that drops the routing mesh rows from assignments. Thousands of simulated workers share one
// machine, and each would otherwise keep a list of all the others.
#pragma once
#include "io/rpc/transport.h"

namespace panal::agents {

class FilteringTransport final : public Transport {
 public:
  explicit FilteringTransport(Transport& inner) : inner_(inner) {}

  Task<Result<std::unique_ptr<RpcStream>>> open(std::string address, std::string method) override;

  void serve(std::string method, std::vector<std::string> roles, UnaryHandler handler) override {
    inner_.serve(std::move(method), std::move(roles), std::move(handler));
  }
  void serve_stream(std::string method, std::vector<std::string> roles, StreamHandler handler) override {
    inner_.serve_stream(std::move(method), std::move(roles), std::move(handler));
  }
  Task<void> stop_serving(std::string method) override { return inner_.stop_serving(std::move(method)); }
  Task<Result<std::string>> call(std::string address, std::string method, std::string request,
                                 Duration timeout) override {
    return inner_.call(std::move(address), std::move(method), std::move(request), timeout);
  }
  Task<Result<std::string>> call_pinned(std::string address, std::string method, std::string request,
                                        std::string pin, Duration timeout) override {
    return inner_.call_pinned(std::move(address), std::move(method), std::move(request), std::move(pin),
                              timeout);
  }
  Result<> set_identity(const std::string& certificate, const std::string& key,
                        const std::string& ca) override {
    return inner_.set_identity(certificate, key, ca);
  }
  void clear_identity() override { inner_.clear_identity(); }
  void set_roster(std::shared_ptr<const Roster> roster) override { inner_.set_roster(std::move(roster)); }
  void recheck_peers() override { inner_.recheck_peers(); }
  Result<> listen(const std::string& address, uint16_t port) override { return inner_.listen(address, port); }
  void stop_listening() override { inner_.stop_listening(); }

 private:
  Transport& inner_;
};

}  // namespace panal::agents
