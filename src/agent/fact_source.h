// Holds this node's current facts for the agent and the API. The daemon's FactObserver derives them from the
// engine, and a simulator publishes its own.
#pragma once
#include "base/signal.h"
#include "base/task.h"
#include "model/node_facts.h"

namespace panal {

struct Assignments;

class FactSource {
 public:
  virtual ~FactSource() = default;

  // Returns null before the first publish(). Do not keep the pointer.
  const NodeFacts* current() const { return facts_ ? &*facts_ : nullptr; }
  // Counts the changes of current().
  uint64_t version() const { return version_; }
  // Does nothing if the facts are the current ones.
  void publish(NodeFacts facts) {
    if (facts_ && *facts_ == facts) return;
    facts_ = std::move(facts);
    ++version_;
    changed.emit();
  }

  // Whether current() lacks the listeners of all tasks, because their ports have only just been assigned.
  bool lacks_tasks() const { return lacks_tasks_; }
  void set_lacks_tasks(bool lacks) {
    if (std::exchange(lacks_tasks_, lacks) && !lacks) changed.emit();
  }

  // The agent calls it with each update from the leader.
  virtual void assign(const Assignments&) {}
  // Looks at all observed sockets and volumes again, and returns once current() has the result, or after a
  // few seconds. It is meant for a person's request; periodic work reads current().
  virtual Task<void> refresh() { co_return; }

  Signal<> changed;

 private:
  std::optional<NodeFacts> facts_;
  uint64_t version_ = 0;
  bool lacks_tasks_ = false;
};

}  // namespace panal
