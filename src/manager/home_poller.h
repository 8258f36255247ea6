// Asks the homes of projects to carry out the leader's orders, and keeps their last responses. It calls a
// home only while a deployment polls for it, and a home that hangs delays no other.
#pragma once
#include "io/loop.h"
#include "io/rpc/transport.h"
#include "swarm/stacks/home.h"

namespace panal {

// Sends the request once, and again with its order if the node lacks that.
Task<Result<stacks::HomeResponse>> call_home(Transport& transport, std::string address,
                                             const stacks::HomeRequest& request);

class HomePoller {
 public:
  struct Deps {
    Loop& loop;
    Transport& transport;
    const Store& store;
    Event& responded;
    const CancelToken& stop;
    std::string node_id;
  };
  explicit HomePoller(Deps deps) : deps_(std::move(deps)) {}

  Task<void> join() { co_await scope_.join(); }
  // See stacks::PollHome. The result is valid until the next suspension.
  const Result<stacks::HomeResponse>* poll(const Node& node, const std::string& stack, const std::string& key,
                                           const std::function<stacks::HomeRequest()>& make_request);
  // Forgets all responses. The homes finish their orders.
  void clear() { polls_.clear(); }

 private:
  struct Poll {
    std::string key, address;
    stacks::HomeRequest request;
    MonoTime last_use = {};
    std::optional<Result<stacks::HomeResponse>> response = {};
  };
  Task<void> run(std::shared_ptr<Poll> poll);

  const Deps deps_;
  std::map<std::string, std::shared_ptr<Poll>> polls_;  // by stack
  Scope scope_;
};

}  // namespace panal
