#include "git/poller.h"

#include <algorithm>

#include "base/log.h"

namespace panal::git {

static constexpr Duration kLeaderCheckInterval = 5s;
// A run that hangs stops counting after a while, so that it blocks no other project.
static constexpr size_t kMaxYoungRuns = 4;
static constexpr Duration kYoungRunAge = 1min;
static constexpr int kFailuresBeforeReport = 3;
// What keeps failing is tried less often, because registries limit their requests, and a fetch may be large.
static constexpr int kQuickTries = 10;
static Duration delay_after(int failure_count) {
  return failure_count < kQuickTries ? kPollInterval : 10 * kPollInterval;
}

bool Poller::follows_anything() const { return host_.objects().contains(GitSettings::kObjectId); }

void Poller::wake() {
  next_step_ = {};
  woken_.notify(loop_);
}

void Poller::on_store_changed(bool has_object_changes) {
  if (!term_) {
    if (follows_anything()) wake();
    return;
  }
  const Stacks& stacks = host_.stacks();
  const auto has_ended = [&stacks](const auto& entry) {
    return !is_in_progress(stacks, entry.first, entry.second);
  };
  const auto is_removed = [&stacks](const std::string& name) {
    return !stacks.contains(name) || !stacks.at(name).has_services();
  };
  if (has_object_changes || std::ranges::any_of(term_->awaited, has_ended) ||
      std::ranges::any_of(term_->owned_stacks, is_removed))
    wake();
}

void Poller::end_term() {
  if (const TermPtr ended = std::exchange(term_, nullptr)) ended->cancel.cancel();
  next_step_ = {};
}

Task<void> Poller::run(CancelToken& stop) {
  while (!stop.is_cancelled()) {
    std::optional<Duration> timeout;
    if (follows_anything()) timeout = kLeaderCheckInterval;
    if (!timeout || !host_.is_leader() || !host_.describe_hold().empty()) {
      end_term();
    } else if (loop_.now() < next_step_) {
      timeout = std::min(kLeaderCheckInterval, Duration(next_step_ - loop_.now()));
    } else {
      next_step_ = loop_.now() + kPollInterval;
      if (co_await step()) continue;
      next_step_ = loop_.now() + kLeaderCheckInterval;
    }
    (void)co_await woken_.wait(loop_, timeout, &stop);  // The loop looks at the state either way.
  }
  end_term();
  co_await jobs_.join();
}

Task<Result<>> Poller::edit(TermPtr term, Host::Edit change) {
  return host_.edit(
      [this, term = std::move(term), change = std::move(change)](ObjectEdit& objects) -> Result<> {
        if (term->cancel.is_cancelled() || !host_.is_leader() || !host_.describe_hold().empty())
          return fail(Code::kUnavailable, "this node no longer follows the repository");
        return change(objects);
      });
}

Task<Result<>> Poller::step() {
  if (!term_) {
    CO_TRYV(co_await host_.catch_up());
    term_ = std::make_shared<Term>();
  }
  CO_TRYV(co_await edit(term_, [this](ObjectEdit& objects) -> Result<> {
    std::set<std::string> running;
    for (const auto& [id, job] : term_->running) running.insert(id);
    if (settle_projects(objects, host_.stacks(), running, loop_.wall_now())) ++term_->success_count;
    return {};
  }));
  CO_TRY(const GitSettings settings, read_stored<GitSettings>(host_.objects()));
  cancel_obsolete_runs();
  start_polls(settings, start_runs(settings));
  co_return Result<>{};
}

// ---- Runs

bool Poller::has_room_for_run() {
  size_t young_count = 0;
  for (const auto& [id, job] : term_->running)
    if (loop_.now() < job.started + kYoungRunAge) {
      ++young_count;
      wake_at(job.started + kYoungRunAge);
    }
  return young_count < kMaxYoungRuns;
}

std::set<GitRepository> Poller::start_runs(const GitSettings& settings) {
  const ObjectEdit objects(host_.objects());
  SourceStates states = read_states(objects);
  std::set<GitRepository> needed;
  term_->awaited.clear();
  term_->owned_stacks.clear();
  for (const Project& project : read_projects(objects)) {
    const std::string id = project.id();
    if (term_->running.contains(id)) continue;
    if (project.has_outcome(GitOutcome::kOpen))
      term_->awaited[project.name] = project.last->deployment;
    else if (!project.owned_name.empty())
      term_->owned_stacks.insert(project.owned_name);
    const auto source = settings.sources.find(project.source);
    if (source == settings.sources.end() || !may_start(project, source->second)) continue;

    const bool is_due = project.may_differ || is_requested(project, source->second);
    if (!project.has_outcome(GitOutcome::kWaiting)) term_->retries.erase(id);
    if (!is_due && !project.has_outcome(GitOutcome::kWaiting)) continue;
    needed.insert(repository_of(source->second));
    const bool is_retry = project.has_outcome(GitOutcome::kWaiting) && loop_.now() >= term_->retries[id].time;
    if (!is_due && !is_retry) {
      wake_at(term_->retries[id].time);
      continue;
    }
    const CheckoutPtr checkout = term_->repositories[repository_of(source->second)].checkout;
    if (!checkout || checkout->commit != states.sources[project.source].commit || !has_room_for_run())
      continue;
    term_->running.emplace(id, Job{{project, source->second, checkout}, loop_.now()});
    jobs_.spawn(run_project(term_, id, is_retry));
  }
  return needed;
}

// A build that hangs must not block the commit that fixes it.
void Poller::cancel_obsolete_runs() {
  for (auto& [id, job] : term_->running) {
    const auto repository = term_->repositories.find(repository_of(job.run.source));
    const Checkout* newest =
        repository == term_->repositories.end() ? nullptr : repository->second.checkout.get();
    if (job.announced.deployment.empty() &&
        is_obsolete(ObjectEdit(host_.objects()), job.run, job.announced.inputs, newest))
      job.cancel.cancel();
  }
}

Task<Result<>> Poller::deploy(TermPtr term, Job& job) {
  const Run& run = job.run;
  const uint64_t success_count = term->success_count;
  const auto announce = [&](GitAnnouncement announcement) {
    job.announced = announcement;
    return edit(term, [&job, announcement](ObjectEdit& objects) -> Result<> {
      if (job.cancel.is_cancelled()) return fail(Code::kCancelled, "the run is obsolete");
      return record_announcement(objects, job.run, announcement);
    });
  };
  term->cancel.on_cancel(&job, [&job] { job.cancel.cancel(); });
  const GitDeployResponse response =
      co_await host_.deploy(make_deploy_request(ObjectEdit(host_.objects()), run), announce, job.cancel);
  term->cancel.remove_callback(&job);
  if (job.cancel.is_cancelled()) co_return Result<>{};
  if (response.outcome == GitOutcome::kOpen)
    for (const std::string& warning : response.warnings)
      log::warn("deploying a commit with a warning",
                {{"directory", run.project.directory}, {"warning", warning}});
  co_return co_await edit(term, [&](ObjectEdit& objects) -> Result<> {
    TRYV(record_response(objects, host_.stacks(), run, job.announced.deployment, response, loop_.wall_now()));
    if (response.outcome == GitOutcome::kWaiting && term->success_count != success_count)
      retry_waiting_projects(objects, run.project.id());
    return {};
  });
}

Task<void> Poller::run_project(TermPtr term, std::string id, bool is_retry) {
  co_await loop_.yield();
  Job& job = term->running.at(id);
  const Run& run = job.run;
  Result<> recorded;
  if (is_retry || is_requested(run.project, run.source) ||
      has_changed_inputs(run.project, run.checkout->tree)) {
    recorded = co_await deploy(term, job);
    Retry& retry = term->retries[id];
    retry.time = loop_.now() + delay_after(retry.count += is_retry ? 1 : 0);
  } else {
    recorded = co_await edit(term, [&run](ObjectEdit& objects) { return record_unchanged(objects, run); });
  }
  if (!recorded && recorded.error().code != Code::kCancelled)
    (void)co_await sleep_unless_cancelled(loop_, kLeaderCheckInterval, term->cancel);  // It runs again.
  term->running.erase(id);
  wake();
}

// ---- Polls

void Poller::start_polls(const GitSettings& settings, const std::set<GitRepository>& needed) {
  SourceStates states = read_states(ObjectEdit(host_.objects()));
  std::set<GitRepository> followed;
  for (const auto& [id, source] : settings.sources) {
    if (source.is_paused) continue;
    const GitRepository key = repository_of(source);
    followed.insert(key);
    Repository& repository = term_->repositories[key];
    if (repository.is_polling) continue;
    if (!needed.contains(key)) repository.checkout = nullptr;

    const bool is_outdated =
        needed.contains(key) && repository.failure_count == 0 &&
        (!repository.checkout || repository.checkout->commit != states.sources[id].commit);
    if (!is_outdated && repository.sync_count == settings.sync_count && loop_.now() < repository.next_poll) {
      wake_at(repository.next_poll);
      continue;
    }
    repository.is_polling = true;
    repository.sync_count = settings.sync_count;
    const auto login = settings.logins.find(key.url);
    jobs_.spawn(poll(term_, {key, login == settings.logins.end() ? GitLogin{} : login->second},
                     needed.contains(key)));
  }
  std::erase_if(term_->repositories, [&followed](const auto& entry) {
    return !followed.contains(entry.first) && !entry.second.is_polling;
  });
}

Task<void> Poller::poll(TermPtr term, GitFetchRequest request, bool needs_checkout) {
  co_await loop_.yield();
  Repository& repository = term->repositories.at(request.repository);
  const MonoTime started = loop_.now();
  const GitFetchResponse head = co_await host_.look_up(request, term->cancel);
  Poll result{request.repository, repository.sync_count, repository.checkout, head.error};
  if (result.checkout && result.checkout->commit != head.commit) result.checkout = nullptr;

  const bool fetches =
      result.error.empty() && !result.checkout &&
      (needs_checkout || is_new_commit(ObjectEdit(host_.objects()), request.repository, head.commit));
  if (fetches) {
    const Result<CheckoutPtr> fetched = co_await host_.fetch(request, term->cancel);
    result.checkout = fetched.value_or(nullptr);
    if (!fetched) result.error = fetched.error().message;
  }
  result.is_lasting = repository.failure_count + 1 >= kFailuresBeforeReport;
  const Result<> recorded = co_await edit(
      term, [&](ObjectEdit& objects) { return record_poll(objects, result, loop_.wall_now()); });
  if (recorded && result.error.empty()) repository.checkout = result.checkout;
  const bool is_scanned = !result.checkout || !is_new_commit(ObjectEdit(host_.objects()), request.repository,
                                                             result.checkout->commit);
  repository.failure_count =
      recorded && result.error.empty() && is_scanned ? 0 : repository.failure_count + 1;
  if (repository.failure_count == 1 && !term->cancel.is_cancelled())
    log::warn("failed to poll a repository", {{"url", request.repository.url},
                                              {"error", recorded ? result.error : recorded.error().message}});
  repository.next_poll = std::max(started + (fetches ? delay_after(repository.failure_count) : kPollInterval),
                                  loop_.now() + kLeaderCheckInterval);
  repository.is_polling = false;
  wake();
}

}  // namespace panal::git
