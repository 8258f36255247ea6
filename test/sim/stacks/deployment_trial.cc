#include "sim/stacks/deployment_trial.h"

#include <fmt/format.h>

#include "model/cluster_state.h"
#include "swarm/control/lookup.h"
#include "swarm/control/services.h"
#include "swarm/stacks/deployment.h"

namespace panal::sim {

namespace {

constexpr const char* kTrialStack = "shop";
constexpr const char* kTrialVolume = "shop_data";
constexpr const char* kMountedSecret = "shop_key";
constexpr const char* kUnplaceableImage = "app:nowhere";
constexpr Duration kDeploymentLimit = 10min;

struct StackFile {
  struct Entry {
    std::string image;
    uint64_t replicas = 1;
    std::string variable = {};  // Only other writers set it.
  };
  std::map<std::string, Entry> services;  // Their names sort in the order of deployment.
  std::map<std::string, std::string> secrets;
  std::string keep;  // an option of the volume

  std::string text() const {
    std::string out = keep;
    for (const auto& [name, entry] : services)
      out += fmt::format(" {}={}x{}{}", name, entry.image, entry.replicas, entry.variable);
    for (const auto& [name, content] : secrets) out += " " + name + "=" + content;
    return out;
  }
};

class DeploymentTrial {
 public:
  DeploymentTrial(Operator& user, Random random)
      : user_(user), world_(user.world), store_(user.store), random_(random) {}

  std::vector<std::string> run() && {
    world_.note("---- deployments");
    // The nodes of this simulator cannot hold a volume, so its service has no task.
    working_ = {{{"shop_db", {"slow:0"}},
                 {"shop_files", {"app:0", 0}},
                 {"shop_job", {"batch:0"}},
                 {"shop_web", {"app:0", 2}}},
                {{kMountedSecret, "0"}, {"shop_route", "0"}},
                "daily:9"};
    deploy(working_, Expectation::kSuccess);
    for (int round = 0; round < 2 && world_.violation().empty(); ++round) {
      const bool follows_failure = random_.chance(0.2);
      if (follows_failure) break_without_undo();
      StackFile next = next_release();
      const bool is_broken = random_.chance(0.65);
      if (is_broken) break_release(next);
      deploy(next, is_broken ? Expectation::kUndo : Expectation::kSuccess);
    }
    return std::move(steps_);
  }

 private:
  enum class Expectation { kSuccess, kUndo };

  void note(const std::string& step) {
    world_.note("deployments: " + step);
    steps_.push_back("deployment: " + step);
  }
  void expect(bool holds, const std::string& otherwise) const {
    if (!holds) world_.violate("deployments: " + otherwise);
  }
  const StackDeployment* active() const { return control::find_active_deployment(store_, kTrialStack); }

  StackFile next_release() {
    const std::string version = std::to_string(++version_);
    StackFile next = working_;
    for (auto& [name, entry] : next.services) {
      entry.variable.clear();
      if (random_.chance(0.5)) entry.image = entry.image.substr(0, entry.image.find(':') + 1) + version;
    }
    for (auto& [name, content] : next.secrets)
      if (random_.chance(0.5)) content = version;
    if (random_.chance(0.5)) next.keep = "daily:" + version;
    if (random_.chance(0.4) && next.services.erase("shop_extra") == 0)
      next.services["shop_extra"] = {"app:" + version};
    return next;
  }

  void break_release(StackFile& file) {
    const std::vector<std::string> names = {"shop_db", "shop_job", "shop_new", "shop_web"};
    const std::vector<std::string> images = {"crashing:1", "crashing:1", "broken:1", "missing:1",
                                             kUnplaceableImage};
    const std::string& name = random_.pick(names);
    note(file.services[name].image = random_.pick(images));
  }

  void break_without_undo() {
    note("a plain one has failed before");
    StackFile file = next_release();
    file.services.erase("shop_extra");
    if (working_.services.contains("shop_extra"))
      file.services["shop_extra"] = working_.services["shop_extra"];
    file.services["shop_web"].image = "crashing:plain";
    start(file, DeploymentMode::kPlain);
    user_.wait_for(
        [this] {
          return active() || !is_rollout_paused(**control::find_service(store_, "shop_web"))
                     ? "an update does not pause"
                     : "";
        },
        kDeploymentLimit);
  }

  ServiceSpec spec_of(const control::Context& context, const StackFile& file, const std::string& name) const {
    const StackFile::Entry& entry = file.services.at(name);
    ServiceSpec spec = simple_service(name, entry.image);
    spec.labels[kStackLabel] = kTrialStack;
    spec.replicas = entry.replicas;
    spec.task.restart.delay = Duration(500ms).count();
    if (!entry.variable.empty()) spec.task.container.env = {entry.variable};
    if (entry.image == kUnplaceableImage) spec.task.placement.constraints = {"node.hostname==none"};
    if (name == "shop_job") spec.mode = ServiceMode::kReplicatedJob;
    if (name == "shop_db") spec.update = UpdateConfig{.failure_action = FailureAction::kRollback};
    if (name == "shop_web") spec.task.container.secrets = {{.file_name = "key", .name = kMountedSecret}};
    if (name == "shop_files") {
      Mount& mount = spec.task.container.mounts.emplace_back();
      mount.type = "volume";
      mount.source = kTrialVolume;
      mount.target = "/data";
      mount.driver_name = kClusterVolumeDriver;
      mount.driver_options = {{"keep", file.keep}};
    }
    control::normalize_service_spec(context, spec);
    return spec;
  }

  DeploymentPlan plan_of(const control::Context& context, const StackFile& file) const {
    DeploymentPlan plan;
    for (const auto& [name, entry] : file.services) {
      DeploymentStep step{{spec_of(context, file, name)}};
      if (name == "shop_job") step.dependencies = {{.service = "shop_db"}};
      if (name == "shop_web" && waits_for_job_)
        step.dependencies = {{.service = "shop_job", .must_complete = true}};
      plan.steps.push_back(std::move(step));
    }
    for (const std::string& id : context.store.indexes.services_by_stack(kTrialStack))
      if (!file.services.contains(context.store.service(id)->spec.name)) plan.pruned.push_back(id);
    return plan;
  }

  void begin(const std::string& id, DeploymentMode mode, const std::string& predecessor) {
    user_.submit([&](const control::Context& context) {
      return control::begin_deployment(context, kTrialStack, id, mode, predecessor);
    });
  }

  void start(const StackFile& file, DeploymentMode mode) {
    world_.note("deployments: " + file.text());
    const std::string predecessor = std::exchange(id_, "deployment" + std::to_string(random_.next()));
    begin(id_, mode, predecessor);
    if (random_.chance(0.2)) {
      note("a second one is refused");
      begin("second", DeploymentMode::kAtomic, random_.chance(0.5) ? id_ : predecessor);
    }
    for (const auto& [name, content] : file.secrets)
      user_.submit([&](const control::Context& context) -> Result<Command> {
        TRY(Command command,
            control::deploy_secret(context, kTrialStack, Kind::kSecret,
                                   {name, base64_encode(content), {{kStackLabel, kTrialStack}}}));
        control::hold_back_services(command, {"shop_web"});
        command.author.deployment = id_;
        return command;
      });
    user_.submit([&](const control::Context& context) {
      return control::hand_over_deployment(context, kTrialStack, id_, plan_of(context, file));
    });
  }

  // The database is the first step, which would overwrite an earlier write.
  void write_concurrently(StackFile& deployed) {
    user_.wait_for([this] { return active() && active()->applied_steps == 0 ? "no step is applied" : ""; },
                   kDeploymentLimit);
    const bool scales = random_.chance(0.5);
    note(scales ? "another writer scales" : "another writer sets a variable");
    StackFile::Entry& entry = deployed.services["shop_db"];
    if (scales)
      working_.services["shop_db"].replicas = entry.replicas = 3 - entry.replicas;
    else
      working_.services["shop_db"].variable = entry.variable = "DEBUG=" + std::to_string(version_);
    user_.update_service("shop_db", [&](ServiceSpec& spec) {
      if (scales)
        spec.replicas = entry.replicas;
      else
        spec.task.container.env = {entry.variable};
    });
  }

  void replace_leader() {
    const SimNode* leader = world_.leader();
    if (!leader) return;
    note("the leader crashes");
    world_.crash(leader->index, SimWorld::Crash::kProcess);
    world_.run_for(random_.between(Duration(100ms), Duration(4s)));
    world_.restart(leader->index);
  }

  void deploy(StackFile file, Expectation expectation) {
    start(file, DeploymentMode::kAtomic);
    bool is_edited = false;
    for (int i = 0; i < 2 && world_.violation().empty(); ++i) {
      const auto has_ended = [this] { return !active(); };
      if (world_.run_until(has_ended, random_.between(Duration(0s), Duration(8s)))) break;
      if (random_.chance(0.25))
        replace_leader();
      else if (random_.chance(0.4) && !std::exchange(is_edited, true))
        write_concurrently(file);
    }
    user_.wait_for([this] { return active() ? "an atomic deployment does not end" : ""; }, kDeploymentLimit);
    if (!world_.violation().empty()) return;

    const StackDeployment outcome = store_.stacks.at(kTrialStack).deployments.back();
    note(std::string(name_of(outcome.state)));
    const bool must_succeed = expectation == Expectation::kSuccess;
    expect(outcome.id == id_ &&
               outcome.state == (must_succeed ? DeploymentState::kSucceeded : DeploymentState::kRolledBack),
           fmt::format("the wrong outcome {}: {}", name_of(outcome.state), outcome.failure.message));
    if (must_succeed) {
      working_ = file;
      // The other write may have come just after the success.
      if ((*control::find_service(store_, "shop_db"))->meta.updated <= outcome.state_changed)
        expect(find_idle_service().empty(), "success, but " + find_idle_service());
    }
    const std::string actual = read_stack().text();
    expect(actual == working_.text(), "the stack is " + actual + " instead of " + working_.text());
    user_.wait_for([this] { return find_idle_service(); }, kDeploymentLimit);
  }

  StackFile read_stack() const {
    StackFile file{.keep = store_.volume_by_name(kTrialVolume)->driver_options.at("keep")};
    for (const auto& [name, content] : working_.secrets)
      file.secrets[name] = (*control::find_secret(store_, Kind::kSecret, name))->data;
    for (const std::string& id : store_.indexes.services_by_stack(kTrialStack)) {
      const ServiceSpec& spec = store_.service(id)->spec;
      file.services[spec.name] = {spec.task.container.image, spec.replicas,
                                  join(spec.task.container.env, ",")};
      for (const NamedReference& secret : spec.task.container.secrets)
        expect(store_.secrets.at(secret.id).data == file.secrets[secret.name],
               spec.name + " mounts another version of its secret");
    }
    return file;
  }

  // Counts the containers on the machines, and not what the store says about them.
  std::string find_idle_service() const {
    for (const std::string& id : store_.indexes.services_by_stack(kTrialStack)) {
      const Service& service = *store_.service(id);
      if (is_job(service.spec.mode)) continue;
      uint64_t healthy = 0;
      for (const auto& node : world_.nodes)
        for (const auto& [container_id, container] : node->machine->containers)
          healthy += container.service_id == id && container.healthy &&
                     container.image == service.spec.task.container.image;
      if (healthy < service.spec.replicas || has_unfinished_update(service))
        return service.spec.name + " does not work";
    }
    return "";
  }

  Operator& user_;
  SimWorld& world_;
  const Store& store_;
  Random random_;
  const bool waits_for_job_ = random_.chance(0.5);
  StackFile working_;
  std::string id_;  // of the last deployment
  int version_ = 0;
  std::vector<std::string> steps_;
};

}  // namespace

std::vector<std::string> run_deployment_trial(Operator& user, Random random) {
  return DeploymentTrial(user, random).run();
}

}  // namespace panal::sim
