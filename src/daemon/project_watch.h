// Watches the containers of a project while a deployment asks about it: whether they serve, and whether they
// write. It keeps that in memory, and has no timer at other times.
#pragma once
#include "agent/facts/process_samples.h"
#include "engine/containers/containers.h"

namespace panal {

// Must live until the process exits.
class ProjectWatch {
 public:
  ProjectWatch(Loop& loop, Containers& containers);

  void stop() { stop_.cancel(); }
  // Starts or prolongs the watch. It ends a minute after the last call.
  // The first call returns once it has looked at the containers.
  Task<void> attend(std::string project);

  struct Conduct {
    ServiceRecord record;
    bool has_connections = false;
  };
  // It looks at a running container first.
  Task<Conduct> observe(LivePtr live);
  // Returns null unless the current run is being measured.
  const ActivityMeter* find_meter(const Container& container) const;
  // Returns the ports on which the current run has last been seen to listen, or null if they are unknown.
  const std::set<uint16_t>* find_ports(const Container& container) const;

 private:
  struct Entry {
    ServiceRecord record;
    WallTime run;  // its start time
    std::optional<ActivityMeter> meter;
    std::optional<std::set<uint16_t>> ports;
    MonoTime next_look, next_sample;
  };

  bool is_attended(const Container& container) const;
  Entry& find_entry(const Container& container);
  void on_change(const Container& container);
  Task<void> run();
  Task<void> visit(LivePtr live);
  Task<Result<SocketUse>> read_sockets(LivePtr live);
  void record(const Container& container, const Result<SocketUse>& sockets);
  Task<void> sample(LivePtr live);
  void end_unattended();

  Loop& loop_;
  Containers& containers_;
  std::map<std::string, MonoTime> attended_;  // the time of the last call, by project
  std::map<std::string, Entry> entries_;      // by container ID
  Subscription changes_, events_;
  CancelToken stop_;
  Scope scope_;
};

}  // namespace panal
