// A synchronous stand-in for the leader: its history, and the sequence of its orders. It may kill an order at
// any change of the disk or the engine, and then repeats it.
#pragma once
#include <deque>

#include "project/home/order.h"
#include "project/model/messages.h"
#include "sim/lifetimes/world.h"

namespace panal::lifetime_sim {

enum class Ending {
  kRefused,  // by Panal, or by the person
  kUnchanged,
  kSucceeded,
  kUndone,
  kReturned,  // An earlier version has rejected the data, so the newer one runs again.
  kFailed,    // A rollback or an undo has.
};

std::string_view name_of(Ending ending);

struct Outcome {
  Ending ending = Ending::kRefused;
  project::Preparation plan = {};
  std::optional<Error> error = {}, undo_error = {};
  std::vector<std::string> returned = {};  // services
  DataOutcome data = {};
  bool was_killed = false;
};

std::vector<std::string> list_services(const HomeRelease& release, const HomeRelease& except = {});

class Leader {
 public:
  explicit Leader(World& world) : world_(world), kept_count_(world.random.chance(0.5) ? 10 : 3) {}
  virtual ~Leader() = default;

  // Adds what a request gets from the swarm.
  void describe(project::PrepareRequest& request) const;
  // These two carry out `outcome.plan`.
  void deploy(const std::string& project, Outcome& outcome);
  virtual void roll_back(Outcome& outcome);
  // Ends the restore of a backup, which has no preparation.
  Result<> restore(const HomeRelease& release);
  Result<> remove();

  const std::deque<HomeRelease>& revisions() const { return revisions_; }
  HomeRelease current() const { return revisions_.empty() ? HomeRelease() : revisions_.back(); }
  bool is_deployed() const { return !current().content.empty(); }
  virtual std::vector<std::string> list_down(const HomeRelease& release) const;

 protected:
  Result<> order(HomeAction action, const HomeRelease& release, std::vector<std::string> services,
                 std::vector<std::string> obsolete, std::vector<std::string> resumed = {});
  // Runs the client once.
  Result<> attempt(project::Order order);

  World& world_;
  DataOutcome data_;  // of the last order

 private:
  void begin(const std::string& project);
  void end(Outcome& outcome);
  void record(const HomeRelease& release);
  virtual Result<> carry_out(const project::Order& order);
  void undo(const HomeRelease& base, const std::set<std::string>& were_running, Outcome& outcome);

  const size_t kept_count_;  // A shorter history lets revisions expire within a short life.
  std::deque<HomeRelease> revisions_;
  std::vector<std::string> containers_;  // with which the last deployment has ended
  std::string project_, failed_service_;
  int deployment_ = 0;
  bool has_killed_ = false;
};

}  // namespace panal::lifetime_sim
