#include "node/home_server.h"

#include <algorithm>

namespace panal {

static constexpr Duration kHomeResponseDelay = 200ms, kActivityLifetime = 1min;
static constexpr Duration kStaleLeaderTime = 1min, kRepeatedOrderTime = 10s;
// An order outlasts the loss of the quorum, because its end leaves the project in a better state than its
// middle.
static constexpr Duration kAbandonedOrderTimeout = 1h;

HomeServer::HomeServer(Deps deps) : deps_(std::move(deps)) {
  deps_.transport.serve(stacks::kHomeMethod, {"manager"}, std::bind_front(&HomeServer::on_request, this));
}

void HomeServer::stop() {
  is_stopped_ = true;
  for (const auto& [project, run] : runs_) run->cancel->cancel();
}

void HomeServer::report_activity(const std::string& project, std::string text) {
  const auto found = runs_.find(project);
  if (found == runs_.end()) return;
  found->second->activity = std::move(text);
  found->second->activity_reported = deps_.loop.now();
}

// A leader whose deployment has ended sends no further request.
bool HomeServer::is_first_start(const std::string& project, const std::string& service) const {
  const auto found = runs_.find(project);
  return found != runs_.end() && deps_.loop.now() - found->second->last_request < kStaleLeaderTime &&
         std::ranges::count(found->second->first_starts, service) > 0;
}

std::set<std::string> HomeServer::list_busy_projects() const {
  std::set<std::string> projects;
  for (const auto& [project, run] : runs_)
    if (!run->result) projects.insert(project);
  return projects;
}

// A restored swarm starts again with lower indexes, and keeps repeating its order. A former leader that wakes
// up may send one at any time, but soon notices that it has lost its term.
bool HomeServer::Run::yields(MonoTime now) {
  if (now - last_request < kStaleLeaderTime) return false;
  if (!first_refusal) first_refusal = now;
  return now - *first_refusal >= kRepeatedOrderTime;
}

Result<> HomeServer::accept(stacks::HomeRequest request) {
  const MonoTime now = deps_.loop.now();
  std::erase_if(runs_, [now](const auto& entry) {
    return entry.second->result && now - entry.second->last_request > kAbandonedOrderTimeout;
  });
  std::shared_ptr<Run>& last = runs_[request.project];
  if (last && last->swarm_id == request.swarm_id && last->index > request.index && !last->yields(now))
    return fail(Code::kConflict, "the node has received a later order");
  const auto run = std::make_shared<Run>(request.run, request.swarm_id, request.index, now);
  std::shared_ptr<Run> previous = std::exchange(last, run);
  scope_.spawn(run_order(run, std::move(previous), std::move(*request.order)));
  scope_.spawn(end_when_abandoned(run));
  return {};
}

Task<void> HomeServer::run_order(std::shared_ptr<Run> run, std::shared_ptr<Run> previous,
                                 stacks::HomeOrder order) {
  if (previous) {
    previous->cancel->cancel();
    while (!previous->result) (void)co_await previous->ended.wait(deps_.loop);
    previous.reset();
  }
  stacks::HomeResult result{"a later order has replaced it"};
  if (!run->cancel->is_cancelled()) result = co_await deps_.carry_out(std::move(order), run->cancel);
  run->result = std::move(result);
  run->cancel->cancel();
  run->ended.notify(deps_.loop);
}

Task<void> HomeServer::end_when_abandoned(std::shared_ptr<Run> run) {
  while (co_await sleep_unless_cancelled(deps_.loop, 1min, *run->cancel))
    if (deps_.loop.now() - run->last_request > kAbandonedOrderTimeout) run->cancel->cancel();
}

Task<Result<std::string>> HomeServer::on_request(Peer peer, std::string text) {
  CO_TRY(stacks::HomeRequest request, decode_json<stacks::HomeRequest>(text));
  if (request.node_id != deps_.node_id()) co_return fail(Code::kUnavailable, "another node has its address");
  CO_TRYV(deps_.check_permitted(peer));
  const std::string project = request.project, name = request.run;
  co_await deps_.attend(project);
  std::vector<std::string> first_starts = std::move(request.first_starts);
  const auto find_run = [&]() -> std::shared_ptr<Run> {
    const auto found = runs_.find(project);
    return found != runs_.end() && found->second->name == name ? found->second : nullptr;
  };
  if (request.order && !find_run() && !is_stopped_) CO_TRYV(accept(std::move(request)));

  stacks::HomeResponse response;
  if (const std::shared_ptr<Run> run = find_run()) {
    run->last_request = deps_.loop.now();
    run->first_starts = std::move(first_starts);
    if (!run->result) (void)co_await run->ended.wait(deps_.loop, kHomeResponseDelay);
    response = {.has_order = true, .result = run->result};
    if (!run->result && deps_.loop.now() - run->activity_reported < kActivityLifetime)
      response.activity = run->activity;
  }
  if (is_stopped_) co_return fail(Code::kUnavailable, "the daemon is stopping");
  response.containers = deps_.observe(project);
  co_return encode_json(response);
}

}  // namespace panal
