#include "cli/service/progress.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <map>

#include "cli/command/session.h"
#include "cli/format/values.h"
#include "cli/service/outcome.h"
#include "cli/service/stall_detector.h"
#include "cli/terminal/signals.h"

namespace panal::cli {

namespace {

constexpr std::array<std::string_view, 9> kSteps = {
    "new", "allocated", "pending", "assigned", "accepted", "preparing", "ready", "starting", "running"};
constexpr size_t kMostRows = 20;
constexpr int kFinalPolls = 5;
constexpr int64_t kSettles = 5'000'000'000;  // nanoseconds; a service without a monitor of its own

/// How far all is, from one look at service, tasks and nodes.
struct Look {
  std::string headline;
  std::vector<std::string> rows;
  std::string error;  // of a task that should run and does not
  size_t running = 0, wanted = 0;
  bool is_job = false;
  bool has_none = false;  // a global service that no node has a task of
  /// Tasks that are still to end, after a smaller number was wished, count as well.
  bool complete() const { return is_job ? running >= wanted : running == wanted; }
};

std::string row_of(size_t number, size_t all, const Json* task) {
  const std::string count = std::to_string(number) + "/" + std::to_string(all) + ": ";
  if (!task) return count;
  const std::string error = text_at(*task, {"Status", "Err"}), state = text_at(*task, {"Status", "State"});
  if (!error.empty()) return count + cut_text(harmless(error), 75);
  const auto step = static_cast<size_t>(std::ranges::find(kSteps, state) - kSteps.begin()) + 1;
  const size_t marks = std::min<size_t>(50, step * 50 / kSteps.size());
  return count + state + std::string(state.size() < 10 ? 10 - state.size() : 1, ' ') + "[" +
         std::string(marks, '=') + ">" + std::string(50 - marks, ' ') + "]";
}

bool later(const Json& a, const Json& b) { return text_at(a, {"CreatedAt"}) > text_at(b, {"CreatedAt"}); }

/// The newest task of each slot, or of each node.
std::map<std::string, const Json*> newest(const Json& tasks) {
  std::map<std::string, const Json*> out;
  for (const auto& task : array_at(tasks, {})) {
    const std::string slot = text_at(task, {"Slot"}),
                      place = slot.empty() || slot == "0"
                                  ? text_at(task, {"NodeID"})
                                  : std::string(8 - std::min<size_t>(8, slot.size()), '0') + slot;
    auto& known = out[place];
    if (!known || later(task, *known)) known = &task;
  }
  return out;
}

/// Of the task that failed last: " (task: non-zero exit (1))".
std::string last_failure(const Json& tasks) {
  const Json* last = nullptr;
  for (const auto& task : array_at(tasks, {})) {
    const std::string state = text_at(task, {"Status", "State"});
    if ((state == "failed" || state == "rejected") && (!last || later(task, *last))) last = &task;
  }
  const std::string error = last ? text_at(*last, {"Status", "Err"}) : "";
  return error.empty() ? "" : " (" + harmless(error) + ")";
}

void look_at_job(const Json& service, const Json& tasks, size_t nodes, Look& look) {
  look.is_job = true;
  const Json* replicated = find_at(service, {"Spec", "Mode", "ReplicatedJob"});
  look.wanted = replicated ? static_cast<size_t>(number_at(*replicated, {"TotalCompletions"})) : nodes;
  const std::string iteration = text_at(service, {"JobStatus", "JobIteration", "Index"});
  for (const auto& task : array_at(tasks, {}))
    if (text_at(task, {"JobIteration", "Index"}) == iteration)
      look.running += text_at(task, {"Status", "State"}) == "complete";
  look.headline = "job progress: " + std::to_string(look.running) + " out of " + std::to_string(look.wanted) +
                  " complete";
}

Look look_at(const Json& service, const Json& tasks, const Json& nodes) {
  Look out;
  const auto ready = std::ranges::count_if(array_at(nodes, {}), [](const Json& n) {
    return text_at(n, {"Status", "State"}) != "down" && text_at(n, {"Spec", "Availability"}) == "active";
  });
  const auto newest_tasks = newest(tasks);
  if (find_at(service, {"Spec", "Mode", "ReplicatedJob"}) ||
      find_at(service, {"Spec", "Mode", "GlobalJob"})) {
    look_at_job(service, tasks, static_cast<size_t>(ready), out);
    return out;
  }
  const Json* replicas = find_at(service, {"Spec", "Mode", "Replicated", "Replicas"});
  // Of a global service the swarm itself says on how many nodes it belongs.
  const size_t on_nodes = static_cast<size_t>(std::ranges::count_if(
      newest_tasks, [](const auto& t) { return text_at(*t.second, {"DesiredState"}) == "running"; }));
  out.wanted = replicas ? static_cast<size_t>(number_at(service, {"Spec", "Mode", "Replicated", "Replicas"}))
                        : on_nodes;
  for (const auto& [place, task] : newest_tasks) {
    if (text_at(*task, {"DesiredState"}) != "running" && text_at(*task, {"DesiredState"}) != "ready")
      continue;
    const bool runs = text_at(*task, {"Status", "State"}) == "running";
    out.running += runs && text_at(*task, {"DesiredState"}) == "running";
    if (const std::string error = text_at(*task, {"Status", "Err"}); !runs && !error.empty())
      out.error = error;
    if (out.rows.size() < kMostRows) out.rows.push_back(row_of(out.rows.size() + 1, out.wanted, task));
  }
  while (out.rows.size() < std::min(out.wanted, kMostRows))
    out.rows.push_back(row_of(out.rows.size() + 1, out.wanted, nullptr));
  if (out.wanted > kMostRows) out.rows.clear();
  if (!replicas && newest_tasks.empty()) {  // the swarm has not yet looked at it
    out.wanted = 1;
    out.has_none = true;
    out.headline = "overall progress: waiting for new tasks";
    return out;
  }
  out.headline =
      "overall progress: " + std::to_string(out.running) + " out of " + std::to_string(out.wanted) + " tasks";
  return out;
}

/// The same block of lines again and again on a terminal; elsewhere each line once.
class Screen {
 public:
  explicit Screen(bool quiet) : quiet_(quiet), terminal_(::isatty(2)) {}

  void show(const std::vector<std::string>& lines) {
    if (quiet_ || lines == last_) return;
    if (terminal_) {
      if (!last_.empty()) std::fprintf(stderr, "\x1b[%zuA", last_.size());
      for (const auto& line : lines) std::fprintf(stderr, "\x1b[2K%s\n", line.c_str());
      for (size_t i = lines.size(); i < last_.size(); ++i) std::fputs("\x1b[2K\n", stderr);
      if (lines.size() < last_.size()) std::fprintf(stderr, "\x1b[%zuA", last_.size() - lines.size());
    } else if (last_.empty() || lines.front() != last_.front() || lines.back() != last_.back()) {
      if (last_.empty() || lines.front() != last_.front())
        std::fprintf(stderr, "%s\n", lines.front().c_str());
      if (lines.size() > 1 && (last_.empty() || lines.back() != last_.back()))
        std::fprintf(stderr, "%s\n", lines.back().c_str());
    }
    last_ = lines;
  }

 private:
  bool quiet_, terminal_;
  std::vector<std::string> last_;
};

class Waiting {
 public:
  Waiting(Engine& engine, const std::string& id, const WaitWish& wish)
      : engine_(engine), id_(id), wish_(wish), screen_(wish.quiet), signals_(Signals::Which::kEnds) {}

  Result<int> run() {
    for (;;) {
      TRY(const Json service, engine_.get("/services/" + id_));
      TRY(const Json tasks,
          engine_.get("/tasks?filters=" +
                      url_encode(dump(JsonObject{{"service", JsonObject{{id_, true}}},
                                                 {"_up-to-date", JsonObject{{"true", true}}}}))));
      TRY(const Json nodes, engine_.get("/nodes"));
      const Look now = look_at(service, tasks, nodes);
      last_failure_ = last_failure(tasks);
      const std::string hopeless = wish_.truthful ? verdict_.hear(service, tasks, now.complete()) : "";
      TRY(const auto end, look(service, now, hopeless));
      if (end) return *end;
      if (const auto outcome = stable_outcome(service, tasks)) {
        if (!*outcome) return fail(wrap("service " + id_ + " is not running", outcome->error()));
        screen_.show({now.headline, "verify: Service " + id_ + " converged"});
        return 0;
      }
      pollfd wait{signals_.fd(), POLLIN, 0};
      if (::poll(&wait, 1, 200) > 0 && stopped()) return 0;
    }
  }

 private:
  using End = std::optional<int>;

  // The orchestrator reacts to a change within moments, so an outcome counts only after it has held for a
  // while.
  std::optional<Result<>> stable_outcome(const Json& service, const Json& tasks) {
    const auto outcome = final_outcome(service, tasks);
    final_polls_ = outcome ? final_polls_ + 1 : 0;
    return final_polls_ >= kFinalPolls ? outcome : std::nullopt;
  }

  bool stopped() {
    const int number = signals_.next();
    if (number != SIGINT && number != SIGTERM) return false;
    complain("Operation continuing in background.\nUse `panal service ps " + id_ + "` to check progress.");
    return true;
  }

  Result<End> look(const Json& service, const Look& now, const std::string& hopeless) {
    const std::string state = text_at(service, {"UpdateStatus", "State"}),
                      message = text_at(service, {"UpdateStatus", "Message"});
    std::vector<std::string> lines = {
        now.headline + (now.error.empty() || ::isatty(2) ? "" : " (" + harmless(now.error) + ")")};
    if (::isatty(2)) lines.insert(lines.end(), now.rows.begin(), now.rows.end());
    if (state == "paused" || state == "rollback_paused") {
      screen_.show(lines);
      return fail(Code::kInternal, std::string("service ") + (state == "paused" ? "update" : "rollback") +
                                       " paused: " + message);
    }
    if (state.starts_with("rollback")) lines.push_back("rollback: " + harmless(message));
    std::string further;
    if (wish_.further) {
      TRY(further, wish_.further(service));
    }
    if (!further.empty()) lines.push_back(further);
    const bool settled = state.empty() || state == "completed" || state == "rollback_completed";
    if (!now.complete() || !settled || !further.empty()) {
      if (complete_since_) lines.push_back("verify: Detected task failure");
      complete_since_.reset();
      if (!hopeless.empty() && now.has_none)
        lines = {"overall progress: the service has no tasks, because no node is eligible"};
      screen_.show(lines);
      if (hopeless.empty()) return End();
      if (now.has_none) return End(0);
      return fail(Code::kInternal, "service " + id_ + " is not running: " + hopeless);
    }
    if (now.is_job) {
      lines.push_back("job complete");
      screen_.show(lines);
      return End(0);
    }
    return settle(service, state, message, std::move(lines));
  }

  /// All run; they must go on doing so for as long as the service's updates are watched.
  Result<End> settle(const Json& service, const std::string& state, const std::string& message,
                     std::vector<std::string> lines) {
    const int64_t monitor = number_at(service, {"Spec", "UpdateConfig", "Monitor"});
    if (!complete_since_) complete_since_ = cli::now();
    const Duration left = Duration(monitor ? monitor : kSettles) - (cli::now() - *complete_since_);
    if (left > Duration(0)) {
      const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(left).count() + 1;
      lines.push_back("verify: Waiting " + std::to_string(seconds) +
                      " seconds to verify that tasks are stable...");
      screen_.show(lines);
      return End();
    }
    lines.push_back("verify: Service " + id_ + " converged");
    screen_.show(lines);
    if (state != "rollback_completed" || wish_.back) return End(0);
    complain("service rolled back: " + message + last_failure_);
    return End(wish_.truthful ? 2 : 1);
  }

  Engine& engine_;
  const std::string& id_;
  const WaitWish& wish_;
  Screen screen_;
  Signals signals_;
  Verdict verdict_;
  int final_polls_ = 0;
  std::string last_failure_;
  std::optional<WallTime> complete_since_;
};

}  // namespace

Result<int> wait_for_service(Engine& engine, const std::string& id, const WaitWish& wish) {
  return Waiting(engine, id, wish).run();
}

}  // namespace panal::cli
