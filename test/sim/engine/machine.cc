#include "sim/engine/machine.h"

#include <fmt/format.h>

#include <cstdio>

namespace panal::engine_sim {

static void apply_write(Machine::Rows& rows, const Machine::Rows::key_type& key,
                        const std::optional<std::string>& json) {
  if (json)
    rows[key] = *json;
  else
    rows.erase(key);
}

void Machine::write_row(const Rows::key_type& key, std::optional<std::string> json) {
  apply_write(rows, key, json);
  unsynced_.emplace_back(key, std::move(json));
}

void Machine::sync_rows(uint64_t until) {
  for (; synced_writes_ < until && !unsynced_.empty(); ++synced_writes_) {
    apply_write(synced_rows_, unsynced_.front().first, unsynced_.front().second);
    unsynced_.pop_front();
  }
}

int Machine::spawn(Process process) {
  if (pid_of(process.container)) violate("container " + process.container + " has two processes");
  processes[next_pid_] = std::move(process);
  return next_pid_++;
}

int Machine::pid_of(const std::string& container) const {
  for (const auto& [pid, process] : processes)
    if (process.container == container) return pid;
  return 0;
}

void Machine::exit_after(Duration delay, int pid, int exit_code) {
  loop.call_after(delay, [this, pid, exit_code] {
    const auto it = processes.find(pid);
    if (it == processes.end()) return;
    if (it->second.frozen)
      it->second.exit_when_thawed = exit_code;
    else
      exit_now(pid, exit_code);
  });
}

void Machine::exit_now(int pid, int exit_code) {
  const std::string container = processes.extract(pid).mapped().container;
  note(fmt::format("process of {:.6} exits with {}", container, exit_code));
  exit_files[container] = exit_code;
  if (on_exit_file) on_exit_file(container);
}

void Machine::lose_power() {
  note("power loss");
  sync_rows(synced_writes_ + random.below(unsynced_.size() + 1));
  unsynced_.clear();
  rows = synced_rows_;
  ++boot;
  processes.clear();
  runtime_states.clear();
  mounts.clear();
  namespaces.clear();
  exit_files.clear();
  bridges.clear();
  interfaces.clear();
  port_rules.clear();
  started_tasks.clear();  // the record of a task need not survive a power loss
}

void Machine::note(const std::string& text) {
  constexpr size_t kMaxTraceLines = 150;
  if (!violation_.empty()) return;
  trace_.push_back(
      fmt::format("{:10.4f} {}", static_cast<double>(timeline.now.time_since_epoch() / 1us) / 1e6, text));
  hash_ = hash_ * 1099511628211u + std::hash<std::string>()(trace_.back());
  if (verbose_) std::fprintf(stderr, "%s\n", trace_.back().c_str());
  if (trace_.size() > kMaxTraceLines) trace_.pop_front();
}

void Machine::violate(const std::string& text) {
  note("VIOLATION: " + text);
  if (violation_.empty()) violation_ = text;
}

void Machine::print_trace() const {
  if (verbose_) return;
  for (const auto& line : trace_) std::fprintf(stderr, "%s\n", line.c_str());
}

Result<> IoGate::call(std::string_view name, std::string_view object, Kind kind) {
  if (!dead && ++calls == crash_at) {
    machine_.note(fmt::format("the daemon crashes before {} {}", name, object));
    dead = true;
  }
  if (dead) return fail(Code::kCancelled, "the daemon has crashed");
  const bool fails = (kind == Kind::kAllocateDisk && machine_.faults.disk_full) ||
                     (kind == Kind::kAcquire && machine_.random.chance(machine_.faults.failed_call));
  machine_.note(fmt::format("  {} {:.32}{}", name, object, fails ? " FAILS" : ""));
  if (fails) return fail(sys_error(kind == Kind::kAllocateDisk ? ENOSPC : EIO, name, object));
  return {};
}

Task<Result<>> IoGate::slow_call(std::string name, std::string object, Kind kind) {
  const Duration longest = machine_.random.chance(0.02) ? Duration(500ms) : Duration(3ms);
  co_await loop_.sleep(machine_.random.between(Duration(50us), longest));
  co_return call(name, object, kind);
}

}  // namespace panal::engine_sim
