#include "sys/crun/exit_watcher.h"

#include <sys/inotify.h>

#include <array>

#include "base/log.h"
#include "base/text.h"
#include "sys/crun/cgroup_usage.h"
#include "sys/process/spawn.h"

namespace panal {

// conmon rotates a log by renaming a new file over the active one. Releases up to 0.5.0 named that file
// container.log.
static bool is_log_name(const std::string& name) { return name == "output" || name == "container.log"; }

Result<> ExitWatcher::start() {
  TRYV(make_dirs(exits_dir_, 0700));
  Fd fd(::inotify_init1(IN_CLOEXEC | IN_NONBLOCK));
  if (!fd) return fail(sys_error(errno, "inotify_init1"));
  exits_watch_ = ::inotify_add_watch(fd.get(), exits_dir_.c_str(), IN_MOVED_TO);
  if (exits_watch_ < 0) return fail(sys_error(errno, "inotify_add_watch", exits_dir_));
  inotify_ = std::make_unique<AsyncFd>(loop_, std::move(fd));
  scope_.spawn(event_loop());
  return {};
}

Task<void> ExitWatcher::event_loop() {
  alignas(inotify_event) std::array<char, 16384> buffer;
  for (;;) {
    const auto ready = co_await inotify_->readable();
    if (ready == AsyncFd::Ready::kClosed) co_return;
    const ssize_t n = ::read(inotify_->get(), buffer.data(), buffer.size());
    if (n > 0) read_events({buffer.data(), static_cast<size_t>(n)});
  }
}

// Calls the callbacks for a buffer of inotify events. The events are of three kinds: an exit file, a change
// of memory.events, and a new file in a bundle. The last is either a rotated log or the file `oom`, which
// conmon creates after an OOM kill.
void ExitWatcher::read_events(std::string_view events) {
  std::set<std::string> exited, rotated;
  while (!events.empty()) {
    const auto* event = reinterpret_cast<const inotify_event*>(events.data());
    events.remove_prefix(sizeof(inotify_event) + event->len);
    const std::string name = event->len ? event->name : "";
    if (event->mask & IN_Q_OVERFLOW) {  // events were lost, so check every container
      for (const auto& [id, run] : runs_) exited.insert(id);
      for (const auto& [watch, id] : bundle_watches_) rotated.insert(id);
    } else if (event->mask & IN_IGNORED) {  // the watch was removed
      bundle_watches_.erase(event->wd);
      memory_watches_.erase(event->wd);
    } else if (event->wd == exits_watch_) {
      exited.insert(name);
    } else if (memory_watches_.contains(event->wd)) {
      report_oom_kills(event->wd);
    } else if (const auto it = bundle_watches_.find(event->wd); it != bundle_watches_.end()) {
      if (is_log_name(name))
        rotated.insert(it->second);
      else if (name == "oom" && on_oom)
        on_oom(it->second);
    }
  }
  for (const auto& id : rotated)
    if (on_log_rotation) on_log_rotation(id);
  for (const auto& id : exited)
    if (auto code = recorded_exit(id); code && on_exit) on_exit(id, *code);
}

void ExitWatcher::stop() {
  if (inotify_) inotify_->close();
}

void ExitWatcher::clear_exit(const std::string& id) {
  runs_.erase(id);
  ::unlink((exits_dir_ + "/" + id).c_str());
}

std::optional<int> ExitWatcher::recorded_exit(const std::string& id) {
  auto text = read_file(exits_dir_ + "/" + id, 64);
  if (!text) return std::nullopt;
  auto code = parse_int(trim(*text));
  return code ? std::optional<int>(static_cast<int>(*code)) : std::nullopt;
}

uint64_t ExitWatcher::process_start_time(int pid) {
  auto text = read_file("/proc/" + std::to_string(pid) + "/stat", 4096);
  if (!text) return 0;
  const size_t close = text->rfind(')');
  if (close == std::string::npos) return 0;
  const auto fields = split(std::string_view(*text).substr(close + 2), ' ');
  // The fields start after the command name: 0 is the state (Z and X have exited), and 19 is the start time.
  if (fields.size() < 20 || fields[0] == "Z" || fields[0] == "X") return 0;
  return std::strtoull(fields[19].c_str(), nullptr, 10);
}

// Returns the PID of the container's conmon, or 0 if it has exited. The command line is checked because the
// PID may have been reused.
static int conmon_pid(const std::string& id, const std::string& bundle) {
  const auto pid = parse_int(trim(read_file(bundle + "/conmon.pid", 64).value_or("")));
  if (!pid || *pid <= 0) return 0;
  const auto cmdline = read_file("/proc/" + std::to_string(*pid) + "/cmdline", 65536);
  return cmdline && cmdline->find("conmon") != std::string::npos && cmdline->find(id) != std::string::npos
             ? static_cast<int>(*pid)
             : 0;
}

Task<int> ExitWatcher::wait_for_exit_code(std::string id, std::string bundle) {
  if (const int conmon = conmon_pid(id, bundle); conmon && !recorded_exit(id))
    (void)co_await wait_pid(loop_, conmon, 5s);
  // Without a record, the container is reported as killed by SIGKILL (128 + 9).
  co_return recorded_exit(id).value_or(137);
}

// Watches the container's memory.events for OOM kills. Returns the inotify watch, or -1 if the file cannot be
// watched, as with cgroup v1. With cgroup v2, conmon 2.1 stops watching at the first event that is not a
// kill, and a cgroup that reaches its limit has such events, so conmon would report a kill only at the exit.
int ExitWatcher::watch_memory(const std::string& id, int pid) {
  const std::string cgroup =
      unified_cgroup(read_file("/proc/" + std::to_string(pid) + "/cgroup").value_or(""));
  const std::string file = "/sys/fs/cgroup" + cgroup + "/memory.events";
  const int watch = cgroup.empty() ? -1 : ::inotify_add_watch(inotify_->get(), file.c_str(), IN_MODIFY);
  if (watch < 0) return watch;
  memory_watches_[watch] = {id, file};
  report_oom_kills(watch);  // kills while no daemon ran
  return watch;
}

// Calls on_oom if the watched cgroup has had any OOM kill, even one that an earlier call has reported.
void ExitWatcher::report_oom_kills(int watch) {
  const auto cgroup = memory_watches_.find(watch);
  if (cgroup != memory_watches_.end() && oom_kill_count(cgroup->second.second) && on_oom)
    on_oom(cgroup->second.first);
}

// Checks for OOM kills a last time and removes the watch. Unlike an ordinary directory, a removed cgroup does
// not release its watches.
void ExitWatcher::unwatch_memory(int watch) {
  report_oom_kills(watch);
  if (memory_watches_.erase(watch)) ::inotify_rm_watch(inotify_->get(), watch);
}

// The bundle is watched for a rotated log and for the file `oom`. Each run gets a number, so that the watch
// of an earlier run cannot record an exit for a restarted container.
void ExitWatcher::watch_container(const std::string& id, const std::string& bundle, int pid) {
  int memory_watch = -1;
  if (inotify_) {
    memory_watch = watch_memory(id, pid);
    const int watch =
        ::inotify_add_watch(inotify_->get(), bundle.c_str(), IN_MOVED_TO | IN_CREATE | IN_ONLYDIR);
    if (watch >= 0)
      bundle_watches_[watch] = id;
    else
      log::warn("failed to watch for log rotation",
                {{"container", id}, {"error", sys_error(errno, "inotify_add_watch", bundle).message}});
  }
  runs_[id] = next_run_;
  scope_.spawn(watch_process(id, bundle, pid, memory_watch, next_run_++));
}

// Waits until the container's process and then its conmon have exited. If conmon recorded no exit code, this
// records 137 (SIGKILL).
Task<void> ExitWatcher::watch_process(std::string id, std::string bundle, int pid, int memory_watch,
                                      uint64_t run) {
  // The start time is 0 if the process has exited, and changes if its PID is reused.
  const uint64_t start = process_start_time(pid);
  while (start != 0 && process_start_time(pid) == start)
    if (!co_await wait_pid(loop_, pid)) co_await loop_.sleep(1s);  // out of file descriptors, so poll
  unwatch_memory(memory_watch);
  co_await wait_for_pid_file_(id);
  // A running conmon records the exit, however long it drains the output. One that exits without a record was
  // killed.
  const auto is_unreported = [&] { return runs_.contains(id) && runs_[id] == run; };
  while (const int conmon = is_unreported() ? conmon_pid(id, bundle) : 0)
    if (!co_await wait_pid(loop_, conmon)) co_await loop_.sleep(1s);
  if (!is_unreported()) co_return;
  runs_.erase(id);
  if (recorded_exit(id)) co_return;  // inotify reports it
  log::warn("conmon was killed; the container's exit code is unknown", {{"container", id}});
  if (auto written = write_file_atomic(exits_dir_ + "/" + id, "137"); !written)
    log::warn("failed to record the container's exit",
              {{"container", id}, {"error", written.error().message}});
}

}  // namespace panal
