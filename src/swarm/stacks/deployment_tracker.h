// Finds the requests that belong to one `docker stack deploy`, which sends no ID of its own. The command
// lists the stack's networks and services, may remove services and update secrets, and then writes each
// service once. Commands for a single service, such as `service update`, do not list the stack.
#pragma once
#include <map>
#include <set>

#include "base/time.h"
#include "io/entropy.h"

namespace panal::stacks {

class DeploymentTracker {
 public:
  // The longest pause between two requests, in which the client may ask a registry for a digest.
  static constexpr Duration kTimeout = std::chrono::minutes(1);
  static constexpr size_t kMaxDeployments = 1024;

  explicit DeploymentTracker(Entropy& entropy) : entropy_(entropy) {}

  void on_stack_listed(const std::string& user, const std::string& stack, MonoTime now);
  // `stack rm` and a preview make the same requests as the start of a deployment, until they remove a network
  // or send the preview.
  void on_other_command(const std::string& user, const std::string& stack) { open_.erase({user, stack}); }
  // Returns the ID of the deployment that the write continues, or an empty string. `service` is the one that
  // the request creates or updates, and is empty for a removal and for the update of a secret or config.
  std::string on_write(const std::string& user, const std::string& stack, const std::string& service,
                       MonoTime now);

 private:
  struct Deployment {
    std::string id;
    std::set<std::string> services;
    MonoTime last_request;
  };
  void drop_expired(MonoTime now);

  Entropy& entropy_;
  std::map<std::pair<std::string, std::string>, Deployment> open_;  // by user and stack
};

}  // namespace panal::stacks
