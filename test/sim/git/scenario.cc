#include "sim/git/scenario.h"

#include <fmt/core.h>

#include <algorithm>
#include <list>

#include "base/log.h"
#include "git/commands.h"
#include "git/report.h"
#include "sim/git/node.h"

namespace panal::git_sim {

namespace {

constexpr int kGitManagerCount = 3, kGitActionCount = 30;
// Two slow deployments in a row, after the longest delay of a retry.
constexpr Duration kGitSettleTime = 55min;

class GitScenario {
 public:
  GitScenario(uint64_t seed, bool verbose) : world_(seed), random_(world_.random.fork(1)) {
    world_.is_verbose = verbose;
    world_.timeline.now = sim::kSimulationStart;
    for (const char* name : {"a", "b", "c", "d", "e", "f"}) {
      projects_.emplace_back(name);
      world_.facts[name] = {};
    }
    for (int id = 0; id < kGitManagerCount; ++id) managers_.push_back(&processes_.emplace_back(world_, id));
    world_.observers.emplace_back([this](bool) { collect_alerts(); });
  }

  std::string run() {
    set_up();
    for (int i = 0; i < kGitActionCount && world_.violation.empty(); ++i) {
      act();
      world_.pass(random_.between(Duration(0), random_.chance(0.6) ? Duration(15s) : Duration(3min)));
    }
    check_lasting_outage();
    world_.hold.clear();
    world_.pass(kGitSettleTime);
    check_end_state();
    check_quiet();
    check_expiry();
    for (SimNode& process : processes_) process.kill();
    world_.pass(1min);
    CHECK(std::ranges::all_of(processes_, &SimNode::has_ended));
    return world_.violation;
  }

 private:
  SimNode& leader() { return *managers_[world_.leader]; }
  std::string make_version(FileKind kind = FileKind::kGood) {
    return static_cast<char>(kind) + std::to_string(++version_count_);
  }

  Task<void> follow() {
    CancelToken cancel;
    const GitFollowRequest request{"https://git.test/home.git#main:apps/*"};
    if (!co_await git::follow(leader(), "node", "source", request, cancel))
      world_.report("the setup has failed");
  }

  void set_up() {
    GitTree tree{{"README.md", make_version()}, {"shared.env", make_version()}};
    for (const std::string& project : projects_) tree[inputs_of(project)[0]] = make_version();
    world_.push(tree);
    Scope scope;
    scope.spawn(follow());
    world_.pass(15s);
  }

  bool run_command(const git::Host::Edit& command) {
    ObjectEdit objects(world_.objects);
    if (!command(objects)) return false;
    apply_object_changes(objects.changes(), world_.objects);
    world_.notify(/*has_object_changes=*/true);
    return true;
  }

  void push_change(const std::string& project) {
    using enum FileKind;
    static constexpr std::array kKinds = {kGood, kGood, kGood, kBroken, kFailing, kNeedsImage, kSlow};
    GitTree tree = world_.head().tree;
    const std::array paths = {directory_of(project) + "/config/app.ini", directory_of(project) + "/notes",
                              std::string("shared.env"), std::string("README.md")};
    const uint64_t choice = random_.below(10);
    if (choice < 5) tree[inputs_of(project)[0]] = make_version(random_.pick(kKinds));
    if (choice == 5 && project != "a") tree.erase(inputs_of(project)[0]);
    if (choice > 5) tree[random_.pick(paths)] = make_version();
    world_.push(tree);
  }

  void replace_leader() {
    world_.trace("the leader changes");
    if (random_.chance(0.7)) {
      leader().kill();
      managers_[world_.leader] = &processes_.emplace_back(world_, world_.leader);
    }
    world_.leader = static_cast<int>(random_.below(kGitManagerCount));
    world_.notify(/*has_object_changes=*/false);
  }

  void change_by_hand(const std::string& project) {
    const StackHistory& history = world_.stacks[project];
    if (!history.has_services() || history.active_deployment()) return;
    world_.trace(project + " is changed by hand");
    world_.facts[project].is_changed_by_hand = true;
    world_.add_revision(project, "");
  }

  void redeploy(const std::string& project) {
    if (!run_command([&](ObjectEdit& objects) { return git::request_redeployment(objects, {project}); }))
      return;
    world_.trace("a person redeploys " + project);
    ++world_.facts[project].request_count;
    ++world_.facts[project].total_request_count;
  }

  void toggle_pause(const std::string& project) {
    const auto following = paused_.contains(project) ? git::Following::kResumed : git::Following::kPaused;
    if (run_command([&](ObjectEdit& objects) { return git::set_following(objects, project, following); }) &&
        paused_.erase(project) == 0)
      paused_.insert(project);
  }

  void act() {
    const std::string project = random_.pick(projects_);
    const git::Checkout earlier = random_.pick(world_.pushes);
    switch (random_.below(16)) {
      case 0:
        return world_.push(earlier.tree);  // a revert
      case 1:
        return world_.push(earlier.tree, earlier.commit);  // a force push
      case 2:
      case 3:
      case 4:
        return replace_leader();
      case 5:
        world_.is_server_hanging = !world_.is_server_hanging && random_.chance(0.7);
        return;
      case 6:
        return change_by_hand(project);
      case 7:
        return redeploy(project);
      case 8:
        return toggle_pause(project);
      case 9:
        for (const auto& [path, version] : world_.head().tree) world_.images.insert(version);
        return;
      case 10:
        world_.hold = world_.hold.empty() && random_.chance(0.3) ? "a restore has not ended" : "";
        return world_.notify(/*has_object_changes=*/true);
      default:
        push_change(project);
        if (random_.chance(0.5)) run_command(git::request_sync);
    }
  }

  // ---- Checks

  DoctorReport list_problems() {
    DoctorReport report;
    for (const auto& [name, history] : world_.stacks)
      if (!history.deployments.empty() && history.deployments.back().result == DeploymentResult::kRestored)
        report.problems.push_back(
            {.kind = ProblemKind::kDeploymentFailed, .message = "The", .object = "stack/" + name});
    git::check_sources(leader(), world_.loop.wall_now(), report);
    return report;
  }

  void collect_alerts() {
    for (const Problem& problem : list_problems().problems)
      if (problem.kind == ProblemKind::kGitCommit && problem.alerting == Alerting::kNormal)
        alerts_[problem.object.substr(problem.object.rfind('/') + 1)].insert(problem.object);
  }

  void check_lasting_outage() {
    if (!world_.is_server_hanging) return;
    world_.hold.clear();
    world_.pass(25min);
    if (std::ranges::count(list_problems().problems, OpenProblemKind(ProblemKind::kGitRepository),
                           &Problem::kind) != 1)
      world_.report("a server that hangs is not one problem");
    world_.is_server_hanging = false;
  }

  std::set<GitProjectState> expected_states(const std::string& project) {
    using enum GitProjectState;
    const std::string content = content_of(world_.head().tree, project);
    if (paused_.contains(project)) return {kPaused};
    if (content.empty()) return {kGone};
    const auto kind = static_cast<FileKind>(content[0]);
    if (kind == FileKind::kBroken || kind == FileKind::kFailing) return {kFailed};
    if (kind == FileKind::kNeedsImage &&
        !world_.images.contains(world_.head().tree.at(inputs_of(project)[0])))
      return {kWaiting};
    // A deployment is repeated only once if changes of the leader keep it from being handed over.
    const auto& deployments = world_.stacks[project].deployments;
    if (deployments.size() > 1 && std::all_of(deployments.end() - 2, deployments.end(),
                                              [](const auto& last) { return last.plan.judged.empty(); }))
      return {kFailed};
    if (world_.facts[project].running != content) return {};
    if (world_.facts[project].is_changed_by_hand) return {kChanged};
    const auto is_undone_sibling = [&](const std::string& other) {
      const auto& last = world_.stacks[other].deployments;
      return other != project && inputs_of(other).back() == inputs_of(project).back() && !last.empty() &&
             last.back().result == DeploymentResult::kRestored;
    };
    return {kCurrent, std::ranges::any_of(projects_, is_undone_sibling) ? kChanged : kCurrent};
  }

  void check_end_state() {
    const GitStatus status = git::read_status(leader()).value_or(GitStatus{});
    size_t problem_count = 0;
    for (const std::string& project : projects_) {
      const ProjectFacts& known = world_.facts[project];
      if (alerts_[project].size() > known.causes.size() + known.total_request_count)
        world_.report(project + " has raised more alerts than it had commits");
      const auto found = std::ranges::find(status.projects, project, &GitProjectStatus::name);
      if (found == status.projects.end()) {
        if (!content_of(world_.head().tree, project).empty() || !known.running.empty())
          world_.report(project + " is not followed");
        continue;
      }
      if (!expected_states(project).contains(found->state))
        world_.report(fmt::format("{} is {}, runs {}and should run {}", project, name_of(found->state),
                                  known.running, content_of(world_.head().tree, project)));
      problem_count += found->needs_attention() ? 1 : 0;
    }
    const auto is_unpaused = [this](const Problem& problem) {
      return !paused_.contains(problem.object.substr(problem.object.rfind('/') + 1));
    };
    if (std::cmp_not_equal(std::ranges::count_if(list_problems().problems, is_unpaused), problem_count))
      world_.report("the problems differ from the projects that need attention");
  }

  void check_quiet() {
    const auto count_runs = [this] {
      int count = 0;
      for (const std::string& project : projects_)
        if (!expected_states(project).contains(GitProjectState::kWaiting))
          count += world_.facts[project].run_count;
      return count;
    };
    const int write_count = world_.write_count, run_count = count_runs();
    world_.pass(25min);
    if (world_.write_count != write_count) world_.report("a poll without a change has written to the store");
    GitTree tree = world_.head().tree;
    tree["README.md"] = make_version();
    world_.push(tree);
    world_.pass(3min);
    if (count_runs() != run_count) world_.report("a project without a change has been run");
    if (git::read_status(leader())->sources.at(0).commit != world_.head().commit)
      world_.report("the polls have ended");
  }

  // The undo of a first deployment empties the stack, whose history then expires.
  void check_expiry() {
    const std::string project = "new";
    world_.facts[project] = {};
    GitTree tree = world_.head().tree;
    tree[inputs_of(project)[0]] = make_version(FileKind::kFailing);
    world_.push(tree);
    world_.pass(5min);
    StackHistory& history = world_.stacks[project];
    if (history.deployments.empty()) return world_.report("a new project is not deployed");
    history.specs.clear();
    history.deployments.back().state_changed = world_.loop.wall_now();
    const bool is_dismissed = random_.chance(0.3);
    if (is_dismissed) history.deployments.back().acknowledgment = Acknowledgment::kDismissed;
    world_.pass(5min);

    world_.trace("the history of the new project expires");
    world_.stacks.erase(project);
    world_.pass(5min);
    const auto is_own = [&project](const Problem& problem) {
      return problem.object.ends_with("/" + project);
    };
    if (std::ranges::any_of(list_problems().problems, is_own) == is_dismissed)
      world_.report(is_dismissed ? "a dismissed failure has returned" : "a failure has expired");
  }

  World world_;
  sim::Random random_;
  std::vector<std::string> projects_;
  std::list<SimNode> processes_;
  std::vector<SimNode*> managers_;
  std::set<std::string> paused_;
  std::map<std::string, std::set<std::string>> alerts_;  // the objects of the problems, by project
  int version_count_ = 0;
};

}  // namespace

std::string run_seed(uint64_t seed, bool verbose) {
  log::set_level(verbose ? log::Level::kInfo : log::Level::kError);
  return GitScenario(seed, verbose).run();
}

}  // namespace panal::git_sim
