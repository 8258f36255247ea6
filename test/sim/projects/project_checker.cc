#include "sim/projects/project_checker.h"

#include <fmt/format.h>

#include "base/text.h"
#include "doctor/deployment_checks.h"
#include "store/stack_recorder.h"

namespace panal::project_sim {

using CommandKind = ProjectCommand::Kind;

// A deployment and its undo each wait for a home that does not return, and then for the swarm services.
static constexpr Duration kProjectRoundLimit = 30min, kProjectSettleLimit = 5min;

static std::string name_order(const std::string& deployment, HomeAction action,
                              const std::vector<std::string>& services) {
  return fmt::format("{} {} [{}]", deployment, name_of(action), join(services, " "));
}

ProjectChecker::ProjectChecker(sim::Operator& user, Home home)
    : user_(user), world_(user.world), home_(home), on_event_(world_.on_event) {
  world_.on_event = [this](sim::SimNode& node) {
    on_event_(node);
    if (std::exchange(observed_index_, user_.store.index) != user_.store.index) observe();
  };
  home_.machine.on_order = std::bind_front(&ProjectChecker::check_order, this);
  home_.machine.on_start = std::bind_front(&ProjectChecker::check_start, this);
  home_.machine.on_removal = std::bind_front(&ProjectChecker::check_removal, this);
  home_.machine.on_finished = [this](const ComposeContainer& container) {
    finished_.insert(container.image);
  };
  for (const auto& node : world_.nodes)
    node->machine->on_container_event = [this](const sim::Machine&, const sim::Container& container,
                                               sim::ContainerEvent event) { check_task(container, event); };
}

ProjectChecker::~ProjectChecker() {
  world_.on_event = on_event_;
  for (const auto& node : world_.nodes) node->machine->on_container_event = nullptr;
}

void ProjectChecker::expect(bool holds, const std::string& otherwise) const {
  if (!holds) world_.violate("projects: " + otherwise);
}

void ProjectChecker::expect_none(const std::string& rule, const std::string& problem) const {
  expect(problem.empty(), rule + ": " + problem);
}

// ---- Rounds

ProjectSubmission& ProjectChecker::submit(ProjectCommand command, std::set<DeploymentResult> expected) {
  static constexpr const char* kNames[] = {"deploy", "rollback", "removal"};
  const std::string id = kNames[static_cast<size_t>(command.kind)] + std::to_string(++submitted_);
  world_.note("projects: " + id + ": " + command.file.describe());
  if (command.kind == CommandKind::kRemove) working = previous = std::nullopt;
  auto client = std::make_unique<ProjectClient>(user_, home_, id, std::move(command));
  ProjectSubmission& added = round_.emplace_back(std::move(client), std::move(expected));
  expect(world_.run_until([&] { return added.client->is_accepted(); }, kProjectRoundLimit),
         id + " is not accepted");
  return added;
}

ProjectSubmission* ProjectChecker::find_submission(const std::string& id) {
  const auto found =
      std::ranges::find_if(round_, [&id](const ProjectSubmission& other) { return other.client->id == id; });
  return found == round_.end() ? nullptr : &*found;
}

void ProjectChecker::run_by_hand(const std::string& service, const std::string& image) {
  started_.insert(image);
  home_.machine.run_by_hand(service, image);
}

void ProjectChecker::allow_any_result() {
  for (ProjectSubmission& submission : round_) submission.expected.clear();
}

bool ProjectChecker::have_all_ended() const {
  return std::ranges::all_of(round_, [](const ProjectSubmission& submission) {
    const StackDeployment* deployment = submission.client->find_deployment();
    return submission.client->has_exited() && !(deployment && deployment->is_open());
  });
}

std::vector<std::string> ProjectChecker::end_round() {
  expect(world_.run_until([this] { return have_all_ended(); }, kProjectRoundLimit),
         "a deployment does not end");
  if (!world_.violation().empty()) return {};
  std::vector<std::string> names;
  for (const ProjectSubmission& submission : round_) {
    const ProjectClient& client = *submission.client;
    const bool is_removal = client.command.kind == CommandKind::kRemove;
    if (!has_outage_) expect_none("a client fails", client.error());
    if (is_removal && client.error().empty() && round_.back().client.get() == &client)
      if (!stack_history(user_.store, kProjectName).has_services()) working = ProjectFile();
    names.emplace_back(!client.error().empty() ? "a client fails"
                       : is_removal            ? "removed"
                                               : name_of(submission.result));
  }
  check_problems();
  drop_round();
  has_outage_ = has_lost_containers_ = false;
  return names;
}

// ---- Orders

void ProjectChecker::observe() {
  for (ProjectSubmission& submission : round_) {
    const StackDeployment* deployment = submission.client->find_deployment();
    if (!deployment || submission.result != DeploymentResult::kOpen) continue;
    for (const HomeRun& run : deployment->home.runs)
      order_indexes_.try_emplace(name_order(deployment->id, run.action, run.services), user_.store.index);
    if (deployment->is_open()) continue;
    submission.result = deployment->result;
    judge(submission);
  }
}

void ProjectChecker::check_order(const stacks::HomeOrder& order) {
  const std::string name = name_order(order.deployment, order.action, order.services);
  world_.note("projects: the home carries out " + name);
  if (const ProjectSubmission* own = find_submission(order.deployment); own && own->client->removal_index())
    order_indexes_[name] = own->client->removal_index();
  const auto found = order_indexes_.find(name);
  if (found == order_indexes_.end()) return expect(false, "an order is not committed: " + name);
  expect(found->second >= last_order_index_, "an older order runs after a newer one: " + name);
  last_order_index_ = found->second;
}

void ProjectChecker::check_start(const stacks::HomeOrder& order, const ComposeContainer& container) {
  if (order.action == HomeAction::kDeploy)
    check_dependencies(container.service, container.image);
  else
    expect(!finished_.contains(container.image), "a finished command runs again: " + container.service);
  started_.insert(container.image);
}

void ProjectChecker::check_removal(const stacks::HomeOrder& order, const ComposeContainer& container) {
  ProjectSubmission* submission = find_submission(order.deployment);
  if (!submission || submission->client->command.kind != CommandKind::kDeploy) return;
  submission->has_pruned |= order.action == HomeAction::kPrune;
  if (order.action == HomeAction::kRestore && working && submission->result == DeploymentResult::kOpen)
    expect(!working->is_at_home(container.service) || removed.contains(container.service),
           "an undo removes the earlier " + container.service);
}

void ProjectChecker::check_task(const sim::Container& container, sim::ContainerEvent event) {
  if (event == sim::ContainerEvent::kFinished) finished_.insert(container.image);
  if (event != sim::ContainerEvent::kStarted) return;
  const std::string service = container.service_name.substr(kProjectName.size() + 1);
  const auto deploys_it = [&](const ProjectSubmission& submission) {
    const ProjectCommand& command = submission.client->command;
    return command.kind == CommandKind::kDeploy && command.file.services.contains(service) &&
           command.file.services.at(service).image == container.image;
  };
  expect(!finished_.contains(container.image) || round_.empty() || std::ranges::any_of(round_, deploys_it),
         "a finished job runs again: " + service);
  check_dependencies(service, container.image);
  started_.insert(container.image);
}

// Only the first start of an image is known to belong to the first file that has it.
void ProjectChecker::check_dependencies(const std::string& service, const std::string& image) {
  if (started_.contains(image)) return;
  const auto has_come_first = [this](const std::string& other, const std::string& other_image) {
    return (is_command(other) ? finished_ : started_).contains(other_image);
  };
  for (const ProjectSubmission& submission : round_) {
    const auto& services = submission.client->command.file.services;
    if (submission.result != DeploymentResult::kOpen || !submission.client->find_deployment() ||
        !services.contains(service) || services.at(service).image != image)
      continue;
    for (const std::string& dependency : services.at(service).dependencies)
      expect(has_come_first(dependency, services.at(dependency).image),
             service + " starts before its dependency " + dependency);
  }
}

// ---- Results

void ProjectChecker::judge(ProjectSubmission& submission) {
  using enum DeploymentResult;
  const ProjectCommand& command = submission.client->command;
  const StackDeployment& deployment = *submission.client->find_deployment();
  const std::string outcome = fmt::format("{}: {}; {}", name_of(submission.result),
                                          deployment.failure.message, deployment.undo_error);
  world_.note("projects: the result of " + deployment.id + " is " + outcome);
  expect(submission.expected.empty() || submission.expected.contains(submission.result),
         "an unexpected result: " + outcome);
  expect(!submission.has_pruned || submission.result == kSucceeded || submission.result == kSuperseded,
         "a service is removed without a success: " + outcome);

  if (submission.result == kSucceeded) {
    check_release("false success", command.file);
    if (command.kind == CommandKind::kDeploy && command.file.services.contains("migrate"))
      expect(finished_.contains(command.file.services.at("migrate").image),
             "false success: the migration has not finished");
    may_have_leftovers_ |= !working || std::ranges::any_of(deployment.warnings, [](const std::string& text) {
      return text.contains("only stopped");
    });
    previous = std::exchange(working, command.file);
    if (previous && (previous->services.empty() || previous->describe() == working->describe()))
      previous.reset();
  } else if (submission.result == kRestored) {
    if (working) check_release("false restoration", *working);
    const std::string warnings = join(deployment.warnings, "\n");
    for (const auto* services : {&stopped, &removed})
      for (const std::string& service : *services)
        expect(warnings.contains(service), "no warning says that " + service + " is down");
  } else {
    working = previous = std::nullopt;
  }
}

void ProjectChecker::check_release(const std::string& rule, const ProjectFile& file) const {
  for (const auto& [service, entry] : file.services) {
    const ComposeContainer* container = home_.machine.find(service);
    if (!entry.is_in_swarm && !removed.contains(service))
      expect(container && container->image == entry.image, rule + ": the home lacks " + entry.image);
    if (!has_lost_containers_) expect_none(rule, find_idle_service(file, service));
  }

  const StackHistory history = stack_history(user_.store, kProjectName);
  ProjectFile recorded;
  if (const RecordedHome* current = history.current_home())
    for (const HomeService& service : current->release.services)
      recorded.services[service.name] = {service.image};
  for (const auto& [name, spec] : history.specs_of(history.latest()))
    recorded.services[name.substr(kProjectName.size() + 1)] = {spec->spec.task.container.image, true};
  expect(recorded.describe() == file.describe(),
         rule + ": the history has " + recorded.describe() + " instead of " + file.describe());
}

void ProjectChecker::check_problems() const {
  const ProjectSubmission* last = nullptr;
  for (const ProjectSubmission& submission : round_) {
    if (submission.client->command.kind == CommandKind::kRemove) return;
    if (submission.result != DeploymentResult::kOpen) last = &submission;
  }
  if (!last) return;
  DoctorReport report;
  check_deployments(user_.store, world_.true_time(), report);
  if (last->result == DeploymentResult::kSucceeded || last->client->has_received_result())
    expect_none("false problem", report.problems.empty() ? "" : report.problems.front().message);
  else if (last->client->error().empty())
    expect(!report.problems.empty(), "a failure that no client has received is no problem");
}

// ---- Containers

std::vector<const sim::Container*> ProjectChecker::list_running_tasks() const {
  std::vector<const sim::Container*> running;
  for (const auto& node : world_.nodes)
    for (const auto& [id, container] : node->machine->containers)
      if (container.running) running.push_back(&container);
  return running;
}

std::string ProjectChecker::find_idle_service(const ProjectFile& file, const std::string& service) const {
  const ProjectFile::Entry& entry = file.services.at(service);
  const ComposeContainer* at_home = home_.machine.find(service);
  if (removed.contains(service)) return at_home ? service + " has a container again" : "";
  if (stopped.contains(service)) return !at_home || at_home->is_up ? service + " is not stopped" : "";
  const auto is_serving_task = [&entry](const sim::Container* task) {
    return task->image == entry.image && task->healthy && !task->is_stopping;
  };
  const bool serves = entry.is_in_swarm ? std::ranges::any_of(list_running_tasks(), is_serving_task)
                                        : at_home && at_home->image == entry.image &&
                                              at_home->status == ContainerStatus::kRunning;
  return serves || is_command(service) ? "" : entry.image + " of " + service + " does not serve";
}

std::string ProjectChecker::find_leftover(const ProjectFile& file) const {
  for (const auto& [service, container] : home_.machine.containers())
    if (!file.is_at_home(service) && !may_have_leftovers_) return "the home still has " + service;
  for (const sim::Container* task : list_running_tasks())
    if (std::ranges::none_of(file.services, [task](const auto& service) {
          return service.second.is_in_swarm && service.second.image == task->image;
        }))
      return task->image + " of " + task->service_name + " still runs";
  return "";
}

void ProjectChecker::settle() {
  const auto has_settled = [this]() -> std::string {
    const bool is_forgotten = !stack_history(user_.store, kProjectName).home;
    std::string reason = working ? find_leftover(*working) : "";
    if (is_forgotten && !may_have_leftovers_ && !home_.machine.containers().empty())
      reason = "a removed project still has containers";
    if (working)
      for (const auto& [service, entry] : working->services)
        if (reason.empty()) reason = find_idle_service(*working, service);
    return reason.empty() ? "" : "projects: the project does not settle: " + reason;
  };
  user_.wait_for(has_settled, kProjectSettleLimit);
}

}  // namespace panal::project_sim
