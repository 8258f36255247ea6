// A node's transport that forgets what only a real node needs: where all other nodes are. Thousands of
// simulated nodes share one machine, and each would keep a list of all.
#pragma once
#include "io/rpc/transport.h"

namespace panal::agents {

class SparingTransport final : public Transport {
 public:
  explicit SparingTransport(Transport& real) : real_(real) {}

  Task<Result<std::unique_ptr<RpcStream>>> open(std::string address, std::string method) override;

  void serve(std::string method, std::vector<std::string> roles, UnaryHandler handler) override {
    real_.serve(std::move(method), std::move(roles), std::move(handler));
  }
  void serve_stream(std::string method, std::vector<std::string> roles, StreamHandler handler) override {
    real_.serve_stream(std::move(method), std::move(roles), std::move(handler));
  }
  Task<void> unserve(std::string method) override { return real_.unserve(std::move(method)); }
  Task<Result<std::string>> call(std::string address, std::string method, std::string request,
                                 Duration timeout) override {
    return real_.call(std::move(address), std::move(method), std::move(request), timeout);
  }
  Task<Result<std::string>> call_pinned(std::string address, std::string method, std::string request,
                                        std::string pin, Duration timeout) override {
    return real_.call_pinned(std::move(address), std::move(method), std::move(request), std::move(pin),
                             timeout);
  }
  Result<> set_identity(const std::string& certificate, const std::string& key,
                        const std::string& ca) override {
    return real_.set_identity(certificate, key, ca);
  }
  void clear_identity() override { real_.clear_identity(); }
  void follow(std::shared_ptr<const Roster> roster) override { real_.follow(std::move(roster)); }
  void look_again() override { real_.look_again(); }
  Result<> listen(const std::string& address, uint16_t port) override { return real_.listen(address, port); }
  void stop_listening() override { real_.stop_listening(); }

 private:
  Transport& real_;
};

}  // namespace panal::agents
