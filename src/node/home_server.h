// Carries out the leader's orders for the projects whose home this node is, one at a time for each project. A
// later order ends the one in progress. It forgets them all at a restart, and the leader then repeats its
// last.
#pragma once
#include <set>

#include "io/loop.h"
#include "io/rpc/transport.h"
#include "model/home_messages.h"

namespace panal {

class HomeServer {
 public:
  struct Deps {
    Loop& loop;
    Transport& transport;
    std::function<std::string()> node_id;
    // Fails if the node takes no order from that manager.
    std::function<Result<>(const Peer&)> check_permitted;
    // Returns soon after the token is cancelled.
    std::function<Task<stacks::HomeResult>(stacks::HomeOrder, std::shared_ptr<CancelToken>)> carry_out;
    std::function<std::vector<stacks::HomeContainer>(const std::string& project)> observe;
    // Precedes each request about the project.
    std::function<Task<void>(std::string project)> attend = [](std::string) -> Task<void> { co_return; };
  };
  // Registers the RPC handler.
  explicit HomeServer(Deps deps);

  // Ends all orders without a result.
  void stop();
  // These two concern the project's order in progress. An empty text ends the activity, and so does a minute.
  void report_activity(const std::string& project, std::string text);
  // Whether the order is to keep waiting for the service while it is unhealthy.
  bool is_first_start(const std::string& project, const std::string& service) const;
  // Returns the projects that have an order in progress.
  std::set<std::string> list_busy_projects() const;
  Task<void> join() { co_await scope_.join(); }

 private:
  struct Run {
    std::string name, swarm_id;
    uint64_t index = 0;
    MonoTime last_request = {};
    std::shared_ptr<CancelToken> cancel = std::make_shared<CancelToken>();
    std::optional<stacks::HomeResult> result = {};
    Event ended = {};
    std::optional<MonoTime> first_refusal = {};
    std::vector<std::string> first_starts = {};  // of the last request
    std::string activity = {};
    MonoTime activity_reported = {};

    // Call it for an order with a lower index. Returns whether that may replace this run.
    bool yields(MonoTime now);
  };

  Task<Result<std::string>> on_request(Peer peer, std::string text);
  Result<> accept(stacks::HomeRequest request);
  Task<void> run_order(std::shared_ptr<Run> run, std::shared_ptr<Run> previous, stacks::HomeOrder order);
  Task<void> end_when_abandoned(std::shared_ptr<Run> run);

  const Deps deps_;
  std::map<std::string, std::shared_ptr<Run>> runs_;  // the last one of each project
  bool is_stopped_ = false;
  Scope scope_;
};

}  // namespace panal
