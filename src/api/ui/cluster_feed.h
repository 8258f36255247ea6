// What changes in the cluster's tables, as lines of JSON that all listeners share: work is done for what has
// changed, while somebody listens. Who falls too far behind is cut.
#pragma once
#include <deque>
#include <set>

#include "node/swarm_node.h"

namespace panal {

class ClusterFeed {
 public:
  static constexpr Duration kGather = 100ms;        // so that a hundred tasks that start make one line
  static constexpr size_t kMemoryBytes = 16 << 20;  // of lines that a listener may still have to read
  using Line = std::shared_ptr<const std::string>;

  ClusterFeed(Loop& loop, const SwarmNode& swarm) : loop_(loop), swarm_(swarm) {}
  /// See Manager::on_command.
  void note(const Store& store, const Command* command);

  /// Where one listener is; stands while it listens.
  class Listener {
   public:
    Listener(ClusterFeed& feed, Manager& manager) : feed_(feed), next_(feed.begin(manager)) {}
    ~Listener() { feed_.end(); }
    Listener(const Listener&) = delete;
    Listener& operator=(const Listener&) = delete;
    /// The next line, or null when there is none yet. Fails when some were forgotten that it had not read.
    Result<Line> next();

   private:
    ClusterFeed& feed_;
    uint64_t next_;
  };

  /// All there is: a listener's first line.
  std::string whole(Manager& manager);
  /// Makes a line of what has changed, once it was gathered for long enough; until then how long that takes.
  /// None: nothing has changed.
  std::optional<Duration> gather(Manager& manager);

 private:
  uint64_t begin(Manager& manager);
  void end();
  void note_change(const Store& store, const Change& change);
  void follow_leader(Manager& manager);
  std::string changes_line(Manager& manager);
  void remember(std::string line);

  Loop& loop_;
  const SwarmNode& swarm_;
  size_t listeners_ = 0;
  std::map<Kind, std::set<std::string>> changed_;
  bool exchanged_ = false;         // all the tables
  std::optional<MonoTime> since_;  // when the first of these changes was seen
  std::deque<Line> lines_;         // the latest
  uint64_t forgotten_ = 0;         // lines before these
  size_t remembered_bytes_ = 0;
  uint64_t leader_ = 0;  // as the listeners know it
  std::string tables_;   // of whole(), for the next listener who comes before anything changes
  uint64_t tables_index_ = 0;
};

}  // namespace panal
