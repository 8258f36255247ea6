#include "cli/deploy/deployer.h"

#include <fmt/core.h>

#include <filesystem>

#include "base/path.h"
#include "base/terminal_text.h"
#include "cli/command/session.h"
#include "cli/compose/swarm/leader_progress.h"
#include "cli/deploy/home_session.h"
#include "cli/deploy/report.h"
#include "cli/deploy/swarm_part.h"
#include "cli/home/client_engine.h"
#include "cli/swarm/private_swarm.h"
#include "client/ingress.h"
#include "client/networks.h"
#include "client/projects.h"
#include "client/swarm.h"
#include "compose/absent_resource.h"
#include "model/stack_json.h"
#include "project/home/prepare.h"
#include "project/home/source_files.h"
#include "project/machine/local_disk.h"
#include "project/state/capture.h"

namespace panal::deploy {

namespace {

std::string relative_to(const std::string& directory, const std::string& path) {
  return std::filesystem::path(path).lexically_relative(directory);
}

using project::Consequence;
using project::ConsequenceKind;

const Consequence kNewSwarm{
    .object = "swarm",
    .text =
        "This machine becomes a swarm of one node, which keeps the history and undoes a "
        "failed deployment. It opens no port until you add a node."};

class ProjectDeployer {
 public:
  ProjectDeployer(const compose::Context& ctx, const compose::ProjectLocation& location,
                  const ProjectOptions& project, const compose::DeployOptions& options)
      : ctx_(ctx),
        location_(location),
        name_(location.name),
        project_(project),
        options_(options),
        api_(ctx.client, name_),
        consent_{.accepts_printed = project.accepts_all,
                 .abandons_data = project.abandons_data,
                 .may_write = project.followed.has_value(),
                 .accepted = project.accepted} {}

  Result<int> run() && {
    Result<int> code = deploy();
    report_.node = node_name_;
    report_.adopts = preparation_.present && info_.service_count == 0;
    report_.preparation = std::move(preparation_);
    if (project_.report) *project_.report = std::move(report_);
    return code;
  }

 private:
  Result<int> deploy() {
    TRYV(find_swarm());
    const bool has_home = info_.home && info_.service_count > 0;
    if (project_.has_no_home && has_home)
      return fail(Code::kConflict,
                  fmt::format("the home of {0} is node {1}: to deploy it without one, first run "
                              "\"panal stack rm {0}\"",
                              name_, info_.home->hostname));
    const bool is_stack = !info_.home && info_.service_count > 0;
    if (is_stack && !info_.is_swarm_project && !project_.has_no_home)
      return fail(Code::kConflict, name_ + " is a stack, whose services all run in the swarm: add --swarm");
    TRYV(project_.has_no_home || is_stack ? load_without_home() : start_session());
    TRYV(agree_on_plan());
    if (project_.is_dry_run) return preview();
    if (!session_) TRYV(swarm_->build_images());
    if (options_.atomic == compose::Atomic::kUnattended) TRYV(check_swarm_images());
    if (preparation_.is_unchanged && info_.is_settled && !swarm_->has_objects() &&
        !info_.has_swarm_services()) {
      options_.report("The project is up to date.");
      report_.is_unchanged = true;
      return 0;
    }
    return send();
  }

  bool is_adoption() const { return preparation_.present && info_.service_count == 0; }

  // Returns the consequences that only the sender knows.
  std::vector<Consequence> list_own_consequences() const {
    std::vector<Consequence> own;
    if (local_.state == "inactive" && !project_.is_dry_run) own.push_back(kNewSwarm);
    if (session_ && session_->request().is_move)
      own.push_back(
          {ConsequenceKind::kNewDirectory, node_id_,
           fmt::format(
               "The containers on {} are removed before those on {} start, and no undo brings them back.",
               info_.home->hostname, node_name_)});
    if (!project_.followed) return own;
    if (project_.followed->asks_before_takeover && (info_.service_count > 0 || is_adoption()))
      own.push_back(
          {.object = name_,
           .text = name_ +
                   " is already deployed in another way. The repository takes it over, and keeps its data."});
    for (const std::string& path : project_.followed->removed_files)
      if (project_.checkout->has_loaded(path))
        own.push_back(
            {ConsequenceKind::kWithholdsChange, path,
             fmt::format("Node {} keeps its own version of {}, which the commit removes. To follow the "
                         "repository, remove the file there.",
                         node_name_, path)});
    return own;
  }

  std::vector<Consequence> list_open_questions() {
    for (const Consequence& consequence : preparation_.consequences)
      if (project_.followed && consequence.kind == ConsequenceKind::kWithholdsChange &&
          is_within(consequence.object, release_.root) &&
          !project_.followed->is_changed_file(clean_path(consequence.object.substr(release_.root.size()))))
        consent_.accepted.push_back(consequence.text);
    std::vector<Consequence> questions = list_own_consequences();
    std::erase_if(questions, [this](const Consequence& consequence) { return consent_.covers(consequence); });
    for (Consequence& consequence : list_questions(preparation_))
      if (std::ranges::count(consent_.accepted, consequence.text) == 0)
        questions.push_back(std::move(consequence));
    return questions;
  }

  // It asks a second time only if a pull or a build has brought a consequence to light.
  Result<> agree_on_plan() {
    for (bool is_final = false; !is_final;) {
      if (session_) TRYV(prepare());
      const std::vector<Consequence> questions = list_open_questions();
      is_final = project_.is_dry_run || (!preparation_.needs_credentials && preparation_.questions.empty());
      if (is_final || !questions.empty()) print_plan_at_home();
      if (project_.is_dry_run) {
        report_.questions = questions;
        return {};
      }
      if (!questions.empty()) TRYV(project_.ask(questions));
      for (const Consequence& question : questions) consent_.accepted.push_back(question.text);
    }
    // A flag accepts only what it prints.
    std::vector<Consequence> all = list_own_consequences();
    all.insert(all.end(), preparation_.consequences.begin(), preparation_.consequences.end());
    for (const Consequence& consequence : all)
      if (std::ranges::count(consent_.accepted, consequence.text) == 0) {
        options_.warn(escape_control_characters(consequence.text));
        consent_.accepted.push_back(consequence.text);
      }
    consent_.accepts_printed = consent_.abandons_data = false;
    if (local_.state != "inactive") return {};
    TRYV(cli::create_private_swarm(ctx_.client));
    TRYV(find_swarm());
    node_id_ = local_.node_id;
    return {};
  }

  void print_plan_at_home() {
    if (!session_) return;
    for (const std::string& warning : preparation_.warnings)
      if (warned_.insert(warning).second) options_.warn(escape_control_characters(warning));
    if ((!options_.shows_progress && !project_.is_dry_run) || release_.directory.empty()) return;
    std::vector<std::string> lines = {
        fmt::format("Project {} in {}:{}", name_, node_name_, release_.directory)};
    if (local_.node_count > 1 || !release_.swarm_services.empty())
      std::ranges::move(format_places(preparation_.places, node_name_), std::back_inserter(lines));
    if (is_adoption()) lines.emplace_back("adopt the existing containers as the first revision");
    std::ranges::move(format_home_plan(preparation_), std::back_inserter(lines));
    if (std::exchange(printed_, lines) != lines) std::ranges::for_each(lines, cli::print_escaped_line);
  }

  Result<> find_swarm() {
    Result<client::ProjectInfo> info = api_.inspect();
    if (!info && info.error().is(client::kUnknownRoute)) return fail(info.error());
    TRY(local_, ctx_.client.swarm().local_node());
    if (local_.state == "inactive" && project_.node.empty()) return {};
    if (!info && local_.state == "active" && !local_.is_manager)
      return fail(Code::kUnavailable,
                  "this node is a worker: run the command on a manager, with --node " + local_.hostname);
    TRY(info_, std::move(info));
    return {};
  }

  // ---- Without a home

  Result<> load_without_home() {
    const bool has_settings = !project_.set_variables.empty() || !project_.removed_variables.empty() ||
                              project_.takes_checkpoints.has_value();
    if (!project_.node.empty() || !project_.directory.empty() || (has_settings && !project_.checkout))
      return fail(
          Code::kInvalid,
          "--node, --directory, --env, --env-rm and --checkpoints do not apply to a project without a home");
    if (project_.checkout) TRYV(project_.checkout->examine(project_.load));
    TRY(const compose::Project project, compose::load_project(project_.load, compose::read_project_file));
    for (const std::string& warning : project.warnings) options_.warn(warning);
    if (project.section("services").entries.empty()) return fail(Code::kInvalid, "no service selected");
    const project::Disk& disk = project::local_disk();
    const std::string repository = disk.find_repository(project.dir);
    const std::unique_ptr<project::Engine> engine = home::make_client_engine(ctx_);
    compose::MachineFacts machine = project::read_machine_facts(*engine);
    machine.read_small_files = [&](const std::string& path) {
      const std::string mount = clean_absolute_path(path);
      const bool is_own = is_within(mount, repository.empty() ? project.dir : repository);
      const auto paths = is_own ? project::list_small_files(disk, mount) : std::vector<std::string>();
      return project::read_small_files(mount, project::observe_files(disk, paths),
                                       compose::read_project_file);
    };
    TRY(preparation_.places, compose::place_services(project, compose::ProjectForm::kOnlySwarm, machine));
    swarm_.emplace(ctx_, project, preparation_, compose::ProjectForm::kOnlySwarm, project_.pulls, options_);
    if (project_.checkout) TRYV(project_.checkout->check_swarm_part(project, swarm_->project()));
    return {};
  }

  // ---- With a home

  Result<> choose_node() {
    node_id_ = local_.node_id;
    node_name_ = local_.hostname;
    if (!project_.node.empty()) {
      TRY(const client::NodeInfo node, ctx_.client.nodes().inspect(project_.node));
      node_id_ = node.id;
      node_name_ = node.hostname;
    } else if (info_.home && !info_.home->node_id.empty()) {
      node_id_ = info_.home->node_id;
      node_name_ = info_.home->hostname;
    } else if (info_.home && info_.service_count > 0) {
      return fail(
          Code::kNotFound,
          fmt::format("the home of {}, node {}, is no longer in the swarm: choose another with --node", name_,
                      info_.home->hostname));
    } else if (project_.followed && !project_.followed->default_node.empty()) {
      const auto node = ctx_.client.nodes().inspect(project_.followed->default_node);
      if (!node && node.error().code == Code::kNotFound)
        return fail(
            Code::kNotFound,
            "the source's node is no longer in the swarm: run \"panal deploy --follow\" with another --node");
      TRYV(node);
      node_id_ = node->id;
      node_name_ = node->hostname;
    }
    return {};
  }

  project::Source make_source() const {
    const compose::LoadOptions& load = project_.load;
    project::Source source{
        .directory = location_.dir,
        .directory_id = project_.checkout ? "" : project::local_disk().identify(location_.dir),
        .working_dir = relative_to(location_.dir, load.working_dir),
        .profiles = load.profiles,
        .has_name = !load.name.empty(),
        .set_variables = project_.set_variables,
        .removed_variables = project_.removed_variables,
        .takes_checkpoints = project_.takes_checkpoints,
        .home = project_.home,
        .commit = project_.checkout ? project_.checkout->commit : "",
        .edit = project_.edit};
    if (!load.files.empty() || load.environment.contains("COMPOSE_FILE"))
      for (const std::string& file : location_.files)
        source.files.push_back(relative_to(location_.dir, file));
    for (const std::string& file : location_.env_files)
      source.env_files.push_back(relative_to(location_.dir, file));
    if (project_.checkout || project_.edit || node_id_ != local_.node_id ||
        !ctx_.client.address().host.starts_with("unix://"))
      return source;

    source.environment = load.environment;
    std::erase_if(*source.environment, [](const auto& entry) {
      return entry.first == "COMPOSE_FILE" || entry.first == "COMPOSE_ENV_FILES" ||
             to_utf8(entry.first + entry.second) != entry.first + entry.second;
    });
    source.default_environment = client::proxy_variables(ctx_.config, ctx_.client.address().host);
    return source;
  }

  Result<> start_session() {
    TRYV(choose_node());
    session_.emplace(ctx_, location_, node_id_ == local_.node_id ? "" : node_id_,
                     project::PrepareRequest{
                         .project = name_,
                         .source = make_source(),
                         .directory = project_.directory,
                         .is_dry_run = project_.is_dry_run,
                         .pulls = project_.pulls,
                         .skips_checkpoint = project_.skips_checkpoint,
                         .is_move = info_.home && info_.service_count > 0 && info_.home->node_id != node_id_},
                     project_.checkout);
    return explain_role(read_swarm_state());
  }

  template <class T>
  Result<T> explain_role(Result<T> result) const {
    if (result || string_at(ctx_.client.get("/panal/whoami").value_or(nullptr), {"Role"}) != "deploy")
      return result;
    return fail(Code::kForbidden,
                "containers on a node need an admin: add --swarm to deploy only swarm services");
  }

  Result<> read_swarm_state() {
    project::PrepareRequest& request = session_->request();
    if (local_.is_manager) {
      TRY(const IngressSettings ingress, client::IngressSettingsApi(ctx_.client).get());
      request.serves_traefik_labels = ingress.traefik_labels;
    }
    TRY(client::HomeReleaseInfo current, info_.home ? api_.read_release() : client::HomeReleaseInfo());
    request.current = std::move(current.release);
    request.current_containers = std::move(current.containers);
    request.kept_origins = std::move(current.origins);
    if (!project_.checkout && !project_.edit) describe_checkout(request.source, request.current);
    return {};
  }

  Error describe_missing_variables() const {
    const std::vector<std::string>& missing = preparation_.missing_variables;
    const std::optional<project::Tree>& tree = session_->request().source.tree;
    // A file on the node would hide the sender's.
    const bool is_sent = tree && tree->versions.contains(clean_path(tree->subdirectory + "/.env"));
    return {Code::kInvalid,
            fmt::format(
                "the project needs {} {}: add each to {}, or pass --env NAME=VALUE; the value may be empty",
                missing.size() == 1 ? "the variable" : "the variables", join(missing, ", "),
                is_sent || preparation_.directory.empty() ? ".env"
                                                          : preparation_.directory + "/.env on its node")};
  }

  Result<> prepare() {
    session_->request().consent = consent_;
    TRY(preparation_, explain_role(session_->prepare()));
    if (!preparation_.missing_variables.empty()) return fail(describe_missing_variables());
    if (preparation_.release.content.empty()) return {};  // A home of 0.22 asks before it has a plan.
    TRY(release_, decode_json<project::Release>(preparation_.release.content));
    if (project_.takes_checkpoints == false && !release_.waives_checkpoints)
      preparation_.warnings.push_back(
          "node " + node_name_ +
          " takes no checkpoints yet, and cannot store --checkpoints: repeat the flag after its upgrade");
    if (project_.checkout) TRYV(project_.checkout->examine(location_.dir, release_));
    if (session_->copy())
      std::ranges::move(session_->copy()->list_untracked_changes(location_.dir, release_),
                        std::back_inserter(preparation_.warnings));
    for (const std::string& name : preparation_.missing_networks)
      if (!ctx_.client.networks().inspect_raw(name, {.swarm_scope_only = true}))
        return fail(Code::kNotFound, compose::kAbsentResource,
                    "network " + name + " declared as external, but could not be found");
    if (node_id_ == local_.node_id)
      preparation_.built_images.clear();  // The manager finds them by their tags.
    TRY(const compose::Project project, compose::load_recorded_project(release_.inputs));
    swarm_.emplace(ctx_, project, preparation_, compose::ProjectForm::kWithHome, project_.pulls, options_);
    return {};
  }

  // The containers and the directory may have changed while another deployment had the turn.
  Result<> prepare_again(const std::string& predecessor) {
    const bool was_idle = info_.is_settled || info_.last_deployment.empty();
    if (!session_ || (was_idle && predecessor == info_.last_deployment)) return {};
    TRY(info_, api_.inspect());
    TRYV(read_swarm_state());
    do {
      TRYV(prepare());
      if (const std::vector<Consequence> questions = list_open_questions(); !questions.empty())
        return fail(Code::kConflict, compose::kAbsentResource,
                    "nothing was changed, because another deployment has come first, and the plan has a new "
                    "consequence: " +
                        questions.front().text);
    } while (preparation_.needs_credentials || !preparation_.questions.empty());
    print_plan_at_home();
    return {};
  }

  // ---- The deployment

  static Result<> check_swarm_plan(const compose::Plan& plan) {
    for (const compose::PlannedChange& change : plan)
      if (!change.error.empty() || !change.obstacle.empty())
        return fail(Code::kInvalid, fmt::format("the swarm would reject a change of {}, or could not run its "
                                                "tasks; nothing was changed",
                                                change.name));
    return {};
  }

  Result<int> preview() {
    if (!session_)
      std::ranges::for_each(format_places(preparation_.places, node_name_), cli::print_escaped_line);
    compose::Plan& plan = report_.plan;
    if (local_.is_manager) {
      TRY(plan, swarm_->preview(make_project_json()));
    }
    std::ranges::for_each(compose::format_plan(plan), cli::print_escaped_line);
    if (local_.node_count > 1) print_availability_advice(preparation_.places, node_name_);
    for (const Consequence& consequence : preparation_.consequences)
      if (consent_.covers(consequence)) cli::print_escaped_line(consequence.text);
    for (const Consequence& question : report_.questions)
      cli::print_escaped_line("The deployment would ask first: " + question.text);
    TRYV(check_swarm_plan(plan));
    report_.is_unchanged =
        compose::changes_nothing(plan) && preparation_.changes.empty() && preparation_.file_changes.empty();
    if (!report_.is_unchanged)
      cli::print_escaped_line("This was a dry run, so nothing was changed.");
    else if (is_adoption())
      cli::print_escaped_line("The deployment would adopt the containers, and restart none.");
    else
      cli::print_escaped_line("The deployment would change nothing.");
    return 0;
  }

  // A pipeline often pushes an image after its commit. The swarm pins each image that it finds.
  Result<> check_swarm_images() const {
    if (!swarm_->has_objects()) return {};
    TRY(const compose::Plan plan, swarm_->preview(make_project_json()));
    for (const compose::PlannedChange& change : plan) {
      const std::initializer_list<std::string_view> path = {"TaskTemplate", "ContainerSpec", "Image"};
      if (const std::string image = string_at(change.spec_after, path);
          !image.empty() && !image.contains("sha256:") && image != string_at(change.spec_before, path))
        return fail(Code::kNotFound, compose::kAbsentResource,
                    "no registry or node has the image " + image + " of service " + change.name);
    }
    return {};
  }

  Json make_project_json() const {
    if (!session_) return JsonObject();
    // The swarm accepts a new home only after the removal of the old one.
    const bool has_home = info_.home && info_.service_count > 0 && !info_.home->node_id.empty();
    return JsonObject{{"NodeID", has_home ? info_.home->node_id : node_id_},
                      {"Release", to_json(preparation_.release)},
                      {"Present", preparation_.present ? to_json(*preparation_.present) : nullptr},
                      {"Steps", to_json(swarm_->home_steps())}};
  }

  Result<int> send() {
    const bool is_move = session_ && session_->request().is_move;
    compose::Turn turn(ctx_.client, name_, options_);
    TRYV(turn.wait());
    if (is_move) {
      TRY(const compose::Plan plan, swarm_->preview(make_project_json()));
      TRYV(check_swarm_plan(plan));
      TRY(const auto warnings, api_.remove_home());
      info_.home.reset();
      for (const std::string& warning : warnings) options_.warn(warning);
    } else {
      TRYV(prepare_again(turn.predecessor()));
    }
    compose::DeployOptions options = options_;
    options.project = make_project_json();
    TRY(const compose::ProjectSteps made, swarm_->make_steps(options.project));
    TRY(const bool has_turn, turn.renew());
    if (!has_turn)
      return fail(Code::kConflict, "nothing was changed, because a later deployment has taken the turn");
    if (project_.followed) TRYV(project_.followed->before_sending(turn.ticket()));
    const std::string ticket = turn.ticket();
    TRY(const compose::Outcome outcome,
        compose::deploy_through_leader(ctx_.client, name_, turn, made, options));
    report_.deployment = ticket;
    return outcome.exit_code;
  }

  const compose::Context& ctx_;
  const compose::ProjectLocation& location_;
  const std::string& name_;
  const ProjectOptions& project_;
  const compose::DeployOptions& options_;
  const client::ProjectApi api_;
  client::LocalNodeInfo local_;
  client::ProjectInfo info_;
  std::string node_id_, node_name_;     // of the home
  std::optional<HomeSession> session_;  // unset without a home
  project::Preparation preparation_;
  project::Release release_;
  project::Consent consent_;
  std::set<std::string> warned_;
  std::vector<std::string> printed_;  // the plan
  std::optional<SwarmPart> swarm_;
  ProjectReport report_;
};

}  // namespace

Result<> offer_private_swarm(const client::Client& client, const ProjectOptions& project) {
  if (!project.accepts_all) TRYV(project.ask({kNewSwarm}));
  return cli::create_private_swarm(client);
}

Result<int> deploy_project(const compose::Context& ctx, const compose::ProjectLocation& location,
                           const ProjectOptions& project, const compose::DeployOptions& options) {
  return ProjectDeployer(ctx, location, project, options).run();
}

}  // namespace panal::deploy
