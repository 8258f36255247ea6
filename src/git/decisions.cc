#include "git/decisions.h"

#include <fmt/core.h>

#include <algorithm>

namespace panal::git {

static constexpr size_t kMaxLoggedDeployments = 2 * kKeptDeployments, kMaxLoggedFiles = 20;
static constexpr size_t kMaxMessageBytes = 2000, kMaxInputPaths = 500;

GitRepository repository_of(const GitSource& source) {
  GitRepository repository = source.address.repository;
  repository.has_submodules &= source.options.user.empty();
  return repository;
}

bool may_start(const Project& project, const GitSource& source) {
  return !source.is_paused && !project.is_paused && project.gone_commit.empty() &&
         !project.has_outcome(GitOutcome::kOpen);
}

bool is_requested(const Project& project, const GitSource& source) {
  return !project.last || project.is_retry_due || project.last->generation != source.generation ||
         project.last->request_count != project.request_count;
}

bool has_changed_inputs(const Project& project, const GitTree& tree) {
  return !project.last || select_inputs(tree, project.last->inputs) != project.last->versions;
}

bool is_changed_by_hand(const Project& project, const Stacks& stacks) {
  if (!project.has_outcome(GitOutcome::kSucceeded)) return project.has_outcome(GitOutcome::kSuperseded);
  const auto history = stacks.find(project.name);
  if (history == stacks.end() || !history->second.has_services()) return true;
  return std::ranges::any_of(history->second.revisions, [&project](const Revision& revision) {
    return revision.time > project.last->revision_time && revision.cause != RevisionCause::kFollowTag;
  });
}

// ---- A new commit

static Result<> scan_commit(ObjectEdit& objects, const std::string& source_id, const GitSource& source,
                            const SourceState& state, const Checkout& checkout) {
  const std::vector<std::string> directories = find_project_directories(checkout.tree, source);
  std::vector<Project> projects = read_projects(objects);
  for (const std::string& directory : directories)
    if (Project added{source_id, directory}; !read_project(objects, added.id()))
      projects.push_back(std::move(added));
  if (projects.size() > kMaxGitProjects)
    return fail(Code::kTooLarge, fmt::format("a swarm follows at most {} projects", kMaxGitProjects));

  for (Project& project : projects) {
    if (project.source != source_id) continue;
    if (std::ranges::binary_search(directories, project.directory)) {
      project.gone_commit.clear();
      project.may_differ = has_changed_inputs(project, checkout.tree);
      if (project.may_differ) project.accepted.clear();
      if (checkout.commit == state.setup_commit && project.owned_name.empty()) {
        project.may_take_over = true;
        project.is_retry_due |= project.has_outcome(GitOutcome::kQuestion);
      }
    } else if (project.gone_commit.empty()) {
      project.may_take_over = false;
      project.gone_commit = checkout.commit;
    }
    write_project(objects, project);
  }
  return {};
}

bool is_new_commit(const ObjectEdit& objects, const GitRepository& repository, const std::string& commit) {
  SourceStates states = read_states(objects);
  return std::ranges::any_of(objects.get<GitSettings>().value_or(GitSettings{}).sources,
                             [&](const auto& entry) {
                               const auto& [id, source] = entry;
                               return !source.is_paused && repository_of(source) == repository &&
                                      states.sources[id].commit != commit;
                             });
}

Result<> record_poll(ObjectEdit& objects, const Poll& poll, WallTime now) {
  TRY(const GitSettings settings, objects.get<GitSettings>());
  SourceStates states = read_states(objects);
  for (const auto& [id, source] : settings.sources) {
    if (source.is_paused || repository_of(source) != poll.repository) continue;
    SourceState& state = states.sources[id];
    const bool is_asked_for = std::exchange(state.sync_count, poll.sync_count) != poll.sync_count;
    std::string error = poll.error;
    if (poll.checkout && poll.checkout->commit != state.commit) {
      const Result<> scanned = scan_commit(objects, id, source, state, *poll.checkout);
      if (scanned) state.commit = poll.checkout->commit;
      if (state.commit == state.setup_commit) state.setup_commit.clear();
      if (!scanned) error = scanned.error().message;
    }
    // A server may word each failure differently, which must not cause a write.
    const bool is_news = state.error.empty() && (poll.is_lasting || poll.checkout);
    if (!error.empty() && !is_asked_for && !is_news) continue;
    if (error.empty() || state.error.empty()) state.error_since = error.empty() ? WallTime{} : now;
    state.error = to_utf8(error.substr(0, kMaxMessageBytes));
  }
  if (!settings.sources.empty()) objects.put(states);
  return {};
}

// ---- Verdicts

static const StackHistory* find_history(const Stacks& stacks, const std::string& name) {
  const auto found = stacks.find(name);
  return found == stacks.end() ? nullptr : &found->second;
}

static const StackDeployment* find_deployment(const Stacks& stacks, const std::string& stack,
                                              const std::string& id) {
  const StackHistory* history = find_history(stacks, stack);
  return history ? history->find_deployment(id) : nullptr;
}

bool is_in_progress(const Stacks& stacks, const std::string& stack, const std::string& deployment) {
  if (const StackDeployment* begun = find_deployment(stacks, stack, deployment)) return begun->is_open();
  const StackHistory* history = find_history(stacks, stack);
  return history && std::ranges::count(history->queue, deployment, &QueuedDeployment::id) > 0;
}

void retry_waiting_projects(ObjectEdit& objects, const std::string& id) {
  for (Project& project : read_projects(objects))
    if (project.has_outcome(GitOutcome::kWaiting) && (id.empty() || id == project.id())) {
      project.is_retry_due = true;
      write_project(objects, project);
    }
}

static void end_attempt(Project& project, GitOutcome outcome, const std::string& message, WallTime now) {
  Attempt& attempt = *project.last;
  attempt.outcome = outcome;
  attempt.message = to_utf8(message.substr(0, kMaxMessageBytes));
  attempt.ended = now;
  if (outcome == GitOutcome::kSucceeded) project.deployed = attempt.versions;
  if (outcome != GitOutcome::kWaiting && outcome != GitOutcome::kQuestion) project.accepted.clear();
}

static WallTime find_revision_time(const StackHistory& history, const StackDeployment& deployment) {
  WallTime time;
  for (const Revision& revision : history.revisions)
    if (revision.number <= deployment.base_revision || revision.deployment == deployment.id)
      time = revision.time;
  return time;
}

static void settle_attempt(Project& project, const Stacks& stacks, WallTime now) {
  Attempt& attempt = *project.last;
  const StackDeployment* deployment = find_deployment(stacks, project.name, attempt.deployment);
  const bool is_handed_over = deployment && (!deployment->plan.judged.empty() || deployment->plan.home);
  if (!deployment || (!is_handed_over && !attempt.is_repetition)) {
    attempt.outcome = GitOutcome::kWaiting;
    attempt.message = "a change of the leader has interrupted the deployment";
    attempt.ended = now;
    project.was_interrupted = deployment != nullptr;
    project.is_retry_due = true;
    return;
  }
  attempt.revision_time = find_revision_time(stacks.at(project.name), *deployment);
  const std::string undo =
      deployment->undo_error.empty() ? "" : "; the undo is incomplete: " + deployment->undo_error;
  end_attempt(project,
              deployment->result == DeploymentResult::kSucceeded    ? GitOutcome::kSucceeded
              : deployment->result == DeploymentResult::kSuperseded ? GitOutcome::kSuperseded
                                                                    : GitOutcome::kFailed,
              deployment->failure.message + undo, now);
}

// Once the history has expired, the attempt keeps what that has said last.
static void record_resolution(Attempt& attempt, const StackHistory* history) {
  if (!history || (history->deployments.empty() && history->revisions.empty())) return;
  const StackDeployment* failed = history->find_deployment(attempt.deployment);
  attempt.is_unresolved =
      failed && !history->has_services() && failed->acknowledgment != Acknowledgment::kDismissed &&
      (history->revisions.empty() || history->revisions.back().time <= failed->state_changed);
}

bool settle_projects(ObjectEdit& objects, const Stacks& stacks, const std::set<std::string>& running,
                     WallTime now) {
  bool has_success = false;
  for (Project& project : read_projects(objects)) {
    if (running.contains(project.id())) continue;
    if (project.has_outcome(GitOutcome::kOpen)) {
      if (is_in_progress(stacks, project.name, project.last->deployment)) continue;
      settle_attempt(project, stacks, now);
      has_success |= project.has_outcome(GitOutcome::kSucceeded);
    }
    const StackHistory* owned = find_history(stacks, project.owned_name);
    if (!owned || !owned->has_services()) project.owned_name.clear();
    const StackHistory* history = find_history(stacks, project.name);
    if (project.has_outcome(GitOutcome::kFailed)) record_resolution(*project.last, history);
    // Without the record, the failure of its first deployment would become a problem of its own.
    if (project.is_void() && (!history || history->deployments.empty() ||
                              history->deployments.back().result == DeploymentResult::kSucceeded))
      objects.remove(project.id());
    else
      write_project(objects, project);
  }
  // A sibling often defines the network or the volume that a project lacks.
  if (has_success) retry_waiting_projects(objects);
  return has_success;
}

// ---- Runs

// `deployment` is the one that the run itself has recorded.
static Result<Project> find_project_of(const ObjectEdit& objects, const Run& run,
                                       const std::string& deployment = "") {
  const auto last_deployment = [](const Project& project) {
    return project.deployments.empty() ? "" : project.deployments.back().id;
  };
  std::optional<Project> project = read_project(objects, run.project.id());
  if (project && !deployment.empty() && last_deployment(*project) == deployment) return std::move(*project);

  TRY(const GitSettings settings, objects.get<GitSettings>());
  const auto source = settings.sources.find(run.project.source);
  if (!project || source == settings.sources.end() || source->second.generation != run.source.generation ||
      !may_start(*project, source->second) || last_deployment(*project) != last_deployment(run.project))
    return fail(Code::kCancelled, "the project's settings have changed");
  return std::move(*project);
}

static bool is_overtaken(const ObjectEdit& objects, const Run& run) {
  return read_states(objects).sources[run.project.source].commit != run.checkout->commit;
}

static std::vector<std::string> list_removed_files(const Run& run) {
  GitTree earlier = run.project.deployed;
  if (run.project.last) earlier.merge(GitTree(run.project.last->versions));
  std::erase_if(earlier, [&run](const auto& file) { return run.checkout->tree.contains(file.first); });
  return list_changed_files(earlier, {});
}

static std::vector<std::string> list_unchanged_files(const Run& run) {
  std::vector<std::string> paths;
  if (!run.project.last) return paths;
  GitTree versions = select_inputs(run.checkout->tree, run.project.last->inputs);
  for (const auto& [path, version] : run.project.deployed)
    if (const auto file = run.checkout->tree.find(path);
        version == (file == run.checkout->tree.end() ? versions[path] : file->second))
      paths.push_back(path);
  return paths;
}

static bool has_claim(const Project& project, const std::string& name) {
  return project.owned_name == name || (project.name == name && !project.has_outcome(GitOutcome::kRefused));
}

static std::optional<GitHandover> find_handover(const Run& run, const Project& other,
                                                const GitSource& source) {
  const std::string& name = other.owned_name.empty() ? other.name : other.owned_name;
  if (other.source == run.project.source || other.directory != run.project.directory) return std::nullopt;
  if (name.empty() || !has_claim(other, name) || !other.gone_commit.empty()) return std::nullopt;
  const bool is_other_url = source.address.repository.url != run.source.address.repository.url;
  return GitHandover{
      name,
      fmt::format(
          "The project {} is deployed from {} instead of {}{}. If it is another project, give it another "
          "name with -p, or with \"name:\" in its Compose file.",
          name, run.source.address.to_string(), source.address.to_string(),
          is_other_url ? ", whose source is removed with its last project" : ""),
      !other.owned_name.empty()};
}

// A root has the name of its repository, so the same files under another URL would become a new project.
static bool may_replace(const Run& run, const Project& other) {
  if (other.source == run.project.source) return !other.gone_commit.empty();
  const bool are_roots = run.project.directory.empty() && other.directory.empty();
  return are_roots && run.source.options.name.empty() && !has_changed_inputs(other, run.checkout->tree);
}

// Of the directories that have not been read yet, the first keeps its name.
static bool takes_name_from(const Run& run, const Project& other, const GitSource& source) {
  const bool is_same_commit = !source.is_paused && source.address.repository == run.source.address.repository;
  if (!is_same_commit || !other.gone_commit.empty() || other.directory == run.project.directory) return false;
  return !other.name.empty() || other.directory < run.project.directory;
}

GitDeployRequest make_deploy_request(const ObjectEdit& objects, const Run& run) {
  GitDeployRequest request{.repository = run.source.address.repository,
                           .root = run.checkout->root,
                           .commit = run.checkout->commit,
                           .time = run.checkout->time,
                           .directory = run.project.directory,
                           .options = run.source.options,
                           .owned_name = run.project.owned_name,
                           .claimed_name = run.project.name,
                           .may_take_over = run.project.may_take_over,
                           .unchanged_files = list_unchanged_files(run),
                           .removed_files = list_removed_files(run),
                           .accepted = run.project.accepted};
  for (const auto& [path, version] : run.project.deployed)
    if (std::ranges::count(request.unchanged_files, path) == 0) request.changed_files.push_back(path);

  GitSettings settings = objects.get<GitSettings>().value_or(GitSettings{});
  for (const Project& other : read_projects(objects)) {
    const GitSource& source = settings.sources[other.source];
    if (!other.owned_name.empty() && may_replace(run, other)) request.gone_names.push_back(other.owned_name);
    if (takes_name_from(run, other, source)) request.taken_names.push_back(other.display_name());
    if (const auto handover = find_handover(run, other, source)) request.handovers.push_back(*handover);
  }
  return request;
}

bool is_obsolete(const ObjectEdit& objects, const Run& run, const std::vector<std::string>& inputs,
                 const Checkout* checkout) {
  return !find_project_of(objects, run) ||
         (checkout && select_inputs(checkout->tree, inputs) != select_inputs(run.checkout->tree, inputs));
}

Result<> record_unchanged(ObjectEdit& objects, const Run& run) {
  TRY(Project project, find_project_of(objects, run));
  project.may_differ = is_overtaken(objects, run);
  write_project(objects, project);
  return {};
}

static void begin_attempt(const ObjectEdit& objects, const Run& run, std::vector<std::string> inputs,
                          Project& project) {
  if (inputs.empty()) inputs = {project.directory};
  if (inputs.size() > kMaxInputPaths) inputs = {""};
  project.last = Attempt{.commit = run.checkout->commit,
                         .generation = run.source.generation,
                         .request_count = run.project.request_count,
                         .inputs = inputs,
                         .versions = select_inputs(run.checkout->tree, inputs),
                         .is_repetition = std::exchange(project.was_interrupted, false),
                         .first_commit = run.checkout->commit};
  project.may_differ = is_overtaken(objects, run);
  project.is_retry_due = false;
}

// A source ends with its last project if that goes to another repository, because its own has probably moved.
static Result<> hand_over(ObjectEdit& objects, const Run& run, const Project& other,
                          const GitSource& source) {
  const auto remains = [&other](const Project& project) {
    return project.source == other.source && project.id() != other.id() && !project.is_void();
  };
  const bool ends_source = source.address.repository.url != run.source.address.repository.url &&
                           std::ranges::none_of(read_projects(objects), remains);
  return ends_source ? remove_source(objects, other.source) : release_project(objects, other);
}

// A project passes from another directory to this one if that is gone from the same source, or if a person
// has accepted the handover. One that is gone from another source does not block the name.
static Result<> claim_name(ObjectEdit& objects, const Run& run, const std::string& name, Project& project) {
  TRY(GitSettings settings, objects.get<GitSettings>());
  for (const Project& other : read_projects(objects)) {
    if (other.id() == project.id() || !has_claim(other, name)) continue;
    const GitSource& source = settings.sources[other.source];
    const std::optional<GitHandover> handover = find_handover(run, other, source);
    if (handover && handover->name == name && std::ranges::count(project.accepted, handover->question) > 0) {
      TRYV(hand_over(objects, run, other, source));
    } else if (other.gone_commit.empty()) {
      return fail(
          Code::kConflict,
          fmt::format(
              "the project {0} comes from the directory \"{1}\" of the source {2}. If it has moved, run "
              "\"panal git rm {2}:{3}\". Otherwise, give this one another name, with \"name:\" in its "
              "Compose file",
              name, other.directory.empty() ? "." : other.directory, other.source, other.directory));
    } else if (other.source == project.source) {
      objects.remove(other.id());
    } else {
      continue;
    }
    if (other.owned_name == name) project.owned_name = name;
    project.is_paused |= other.is_paused;
  }
  project.name = name;
  return {};
}

// Only directories that are gone can still have a claim to the name.
static void take_ownership(ObjectEdit& objects, Project& project) {
  project.owned_name = project.name;
  project.may_take_over = false;
  for (const Project& other : read_projects(objects))
    if (other.id() != project.id() && !other.gone_commit.empty() && has_claim(other, project.name))
      objects.remove(other.id());
}

Result<> record_announcement(ObjectEdit& objects, const Run& run, const GitAnnouncement& announcement) {
  TRY(Project project, find_project_of(objects, run));
  TRYV(claim_name(objects, run, announcement.name, project));
  if (!announcement.deployment.empty()) {
    begin_attempt(objects, run, announcement.inputs, project);
    project.last->deployment = announcement.deployment;
    take_ownership(objects, project);
    std::vector<std::string> files = list_changed_files(project.deployed, project.last->versions);
    files.resize(std::min(files.size(), kMaxLoggedFiles));
    if (project.deployments.size() == kMaxLoggedDeployments)
      project.deployments.erase(project.deployments.begin());
    project.deployments.push_back({announcement.deployment, run.checkout->commit, std::move(files)});
  }
  write_project(objects, project);
  return {};
}

Result<> record_response(ObjectEdit& objects, const Stacks& stacks, const Run& run,
                         const std::string& deployment, const GitDeployResponse& response, WallTime now) {
  TRY(Project project, find_project_of(objects, run, deployment));
  const std::optional<Attempt> before = run.project.last;
  if (project.has_outcome(GitOutcome::kOpen)) {
    // The leader's verdict decides about a deployment that it has, whatever the client has seen.
    if (response.outcome == GitOutcome::kOpen || find_deployment(stacks, project.name, deployment) ||
        is_in_progress(stacks, project.name, deployment))
      return {};
    project.deployments.pop_back();
  } else if (run.project.has_outcome(GitOutcome::kWaiting) && response.outcome == GitOutcome::kWaiting &&
             !is_requested(run.project, run.source) && !has_changed_inputs(run.project, run.checkout->tree)) {
    return {};
  } else {
    begin_attempt(objects, run, response.inputs, project);
  }

  end_attempt(project, response.outcome, response.error, now);
  Attempt& attempt = *project.last;
  attempt.questions = response.questions;
  attempt.data_questions = response.data_questions;
  attempt.output = response.output;
  const bool is_same_end = before && before->outcome == attempt.outcome &&
                           (before->message == attempt.message || before->versions == attempt.versions);
  if (is_same_end) attempt.first_commit = before->first_commit;
  if (const StackHistory* history = find_history(stacks, project.name);
      response.outcome == GitOutcome::kSucceeded && history && !history->revisions.empty()) {
    attempt.revision_time = history->revisions.back().time;
    take_ownership(objects, project);
  }
  write_project(objects, project);
  return {};
}

}  // namespace panal::git
