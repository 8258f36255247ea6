// Monitors that load before they are needed. conmon and the runtime take longer to be loaded than for all
// they do for a container, so the monitor of a created container begins at once, for the start that follows
// as a rule; and after a start a spare one begins for the next container, whose id is then known before it is
// created. A user's exec is followed by a spare one, too, for the next like it in the same container.
//
// Owned by Containers. A monitor that nobody takes ends after kCreatedIdleTimeout or kSpareIdleTimeout, with
// the daemon, and when the daemon dies; a spare's folder is removed, after a crash as garbage. At most kMost
// wait.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "engine/logs/log_files.h"
#include "io/entropy.h"
#include "io/loop.h"
#include "io/runtime.h"

namespace panal {

/// What a monitor depends on before its container is made.
struct ConmonKind {
  bool tty = false, open_stdin = false, stdin_once = false, mapped_users = false;
  std::optional<LogLimits> log_limits;  // nothing: output is not kept
  std::optional<NamedRuntime> program;
  bool operator==(const ConmonKind&) const = default;
};

/// `mapped`: in a user namespace. Refuses a runtime that nobody knows.
Result<ConmonKind> conmon_kind(const Container& c, bool mapped, const NamedRuntimes& runtimes);

class ConmonPool {
 public:
  static constexpr size_t kMaxIdle = 16;
  static constexpr Duration kCreatedIdleTimeout = 2s, kSpareIdleTimeout = 60s, kSpareDelay = 20ms;

  /// `folder`: the containers' folders are in it; `execs`: those of execs.
  ConmonPool(Loop& loop, Entropy& entropy, Runtime& runtime, std::string containers_dir,
             std::string execs_dir)
      : loop_(loop),
        entropy_(entropy),
        runtime_(runtime),
        containers_dir_(std::move(containers_dir)),
        execs_dir_(std::move(execs_dir)) {}

  /// For a new container: the spare's, if that is of its kind, or any.
  std::string new_container_id(const ConmonKind& kind);
  /// A container is created, its folder there. What goes wrong the start will tell.
  void on_container_created(const std::string& id, const ConmonKind& kind);
  /// The one that waits for this container, or a new one.
  Result<std::unique_ptr<Conmon>> acquire(const std::string& id, const ConmonKind& kind);
  /// There is no start to wait for any more. False: nothing waited.
  bool release(const std::string& id);
  /// A monitor waits in this container's folder.
  bool has_idle_conmon(const std::string& id) const { return idle_.contains(id); }
  /// A container of this kind was started: others like it may follow.
  void on_container_started(const ConmonKind& kind);

  /// For a new exec: the spare's id, if that may be of its kind, or any.
  std::string new_exec_id(const std::string& container, bool tty, bool open_stdin, bool attach);
  /// The one that waits for this exec, or a new one.
  Task<Result<std::unique_ptr<Conmon>>> acquire_for_exec(RuntimeExecOptions start);
  /// By the beginning of its id.
  bool has_spare_exec(const std::string& id) const {
    return spare_exec_ && spare_exec_->start.exec_id.starts_with(id);
  }
  /// A user's exec was started: others like it may follow.
  void on_exec_started(const RuntimeExecOptions& model);
  /// No exec is possible there any more.
  void on_container_exited(const std::string& container);
  std::string exec_dir(const std::string& id) const { return execs_dir_ + "/" + id.substr(0, 24); }
  void shutdown();

 private:
  struct IdleConmon {
    std::unique_ptr<Conmon> conmon;
    TimerId expiry;
  };
  struct Spare {
    std::string id;
    ConmonKind kind;
  };
  std::string dir(const std::string& id) const { return containers_dir_ + "/" + id; }
  Result<std::unique_ptr<Conmon>> launch(const std::string& id, const ConmonKind& kind);
  struct SpareExec {
    RuntimeExecOptions start;
    std::unique_ptr<Conmon> conmon;
    TimerId expiry;
    bool claimed = false;
  };
  void launch_spare(const ConmonKind& kind);
  void launch_spare_exec(RuntimeExecOptions model);
  void drop_spare_exec();
  Task<void> clean_up_exec(std::string id);
  void drop_spare();
  Task<void> clean_up_spare(std::string id);

  Loop& loop_;
  Entropy& entropy_;
  Runtime& runtime_;
  std::string containers_dir_, execs_dir_;
  std::map<std::string, IdleConmon> idle_;  // by container
  std::optional<Spare> spare_;              // its monitor is among them
  std::optional<SpareExec> spare_exec_;
  std::optional<TimerId> spare_timer_, spare_exec_timer_;  // make them
  std::string spare_exec_container_;                       // the container of the exec to come
  std::set<std::string> cleaning_up_;                      // execs whose spare monitor ends
  Event cleaned_up_;
  bool stopping_ = false;
  Scope scope_;
};

}  // namespace panal
