// Starts conmon before it is needed, because loading conmon and the runtime takes longer than their work for
// a container. Creating a container launches its conmon for the start that usually follows. A start launches
// a spare for the next container, whose ID is therefore chosen in advance, and a user's exec launches a spare
// for the next exec in that container.
//
// conmon is the monitor process that calls the OCI runtime for one container or exec and records its exit.
//
// At most kMaxIdle wait. An unused conmon exits after its idle timeout or with the daemon. The directory of a
// spare is then removed, or removed as an orphan after a crash.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "engine/containers/container_host.h"
#include "engine/logs/raw_log_files.h"
#include "io/event.h"

namespace panal {

// The settings that conmon needs before the container's configuration is known.
struct ConmonKind {
  bool tty = false, open_stdin = false, stdin_once = false, mapped_users = false;
  std::optional<LogLimits> log_limits;  // unset if the output is not stored
  std::optional<NamedRuntime> program;  // the OCI runtime; unset for the built-in one
  bool operator==(const ConmonKind&) const = default;
};

class ConmonPool {
 public:
  static constexpr size_t kMaxIdle = 16;
  static constexpr Duration kCreatedIdleTimeout = 2s, kSpareIdleTimeout = 60s, kSpareDelay = 20ms;

  explicit ConmonPool(const ContainerHost& host) : host_(host) {}

  // Fails for an unknown runtime.
  Result<ConmonKind> kind_of(const Container& c) const;
  // Returns the ID for a new container. If the spare is of this kind, the container takes over the spare and
  // its ID. Otherwise the ID is random.
  std::string new_container_id(const ConmonKind& kind);
  // Launches conmon for a new container whose directory exists, unless it has taken over the spare or the
  // pool is full. That conmon exits if no start follows within kCreatedIdleTimeout. Errors are reported by
  // the start.
  void on_container_created(const std::string& id, const ConmonKind& kind);
  // Returns the container's idle conmon, or launches one.
  Result<std::unique_ptr<Conmon>> acquire(const std::string& id, const ConmonKind& kind);
  // Ends the container's idle conmon, if it has one.
  void release(const std::string& id);
  // A spare has a directory but no record. Orphan removal checks this, so that it keeps that directory.
  bool has_idle_conmon(const std::string& id) const { return idle_.contains(id); }
  // Schedules a spare of this kind, because similar containers often follow.
  void on_container_started(const ConmonKind& kind);

  // Returns the ID for a new exec. If the spare exec is unclaimed and has the same container and streams, the
  // exec claims the spare and its ID. Otherwise the ID is random.
  std::string new_exec_id(const std::string& container, bool tty, bool open_stdin, bool attach);
  // Returns the exec's idle conmon, or launches one.
  Task<Result<std::unique_ptr<Conmon>>> acquire_for_exec(RuntimeExecOptions start);
  // Returns whether the spare exec's ID starts with `id`, in which case orphan removal keeps its directory.
  bool has_spare_exec(const std::string& id) const {
    return spare_exec_ && spare_exec_->start.exec_id.starts_with(id);
  }
  // Schedules a spare for a similar exec.
  void on_exec_started(const RuntimeExecOptions& model);
  // Drops the container's spare exec.
  void on_container_exited(const std::string& container);
  void shutdown();
  // Returns whether no cleanup of a dropped spare is in progress. Idle conmon processes do not affect it.
  bool is_idle() const { return scope_.size() == 0; }

 private:
  struct IdleConmon {
    std::unique_ptr<Conmon> conmon;
    TimerId expiry;
  };
  struct Spare {
    std::string id;
    ConmonKind kind;
  };
  struct SpareExec {
    RuntimeExecOptions start;
    std::unique_ptr<Conmon> conmon;
    TimerId expiry;
    bool claimed = false;
  };

  Result<std::unique_ptr<Conmon>> launch(const std::string& id, const ConmonKind& kind);
  void remove_dir(const std::string& path);
  void launch_spare(const ConmonKind& kind);
  void launch_spare_exec(RuntimeExecOptions model);
  void drop_spare_exec();
  Task<void> clean_up_exec(std::string id);
  void drop_spare();
  Task<void> clean_up_spare(std::string id);

  const ContainerHost& host_;
  std::map<std::string, IdleConmon> idle_;  // by container ID
  std::optional<Spare> spare_;              // its conmon is in `idle_`
  std::optional<SpareExec> spare_exec_;
  std::optional<TimerId> spare_timer_, spare_exec_timer_;
  std::string spare_exec_container_;   // the container of the scheduled spare exec
  std::set<std::string> cleaning_up_;  // execs whose spare conmon is exiting
  Event cleaned_up_;
  bool stopping_ = false;
  Scope scope_;
};

}  // namespace panal
