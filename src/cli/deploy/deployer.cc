#include "cli/deploy/deployer.h"

#include <fmt/core.h>
#include <unistd.h>

#include <filesystem>

#include "base/terminal_text.h"
#include "cli/compose/swarm/leader_progress.h"
#include "cli/deploy/home_session.h"
#include "cli/deploy/report.h"
#include "cli/deploy/swarm_part.h"
#include "cli/deploy/upload.h"
#include "cli/home/disk_files.h"
#include "cli/home/prepare.h"
#include "cli/stack/revisions.h"
#include "cli/stack/wait.h"
#include "cli/swarm/private_swarm.h"
#include "client/ingress.h"
#include "client/networks.h"
#include "client/projects.h"
#include "client/swarm.h"
#include "compose/absent_resource.h"
#include "model/stack_json.h"

namespace panal::deploy {

namespace {

std::string relative_to(const std::string& directory, const std::string& path) {
  return std::filesystem::path(path).lexically_relative(directory);
}

Result<> confirm_statement(const ProjectOptions& project, const std::string& statement) {
  return project.accepts_all ? Result<>{} : project.ask({statement});
}

class ProjectDeployer {
 public:
  ProjectDeployer(const compose::Context& ctx, const compose::ProjectLocation& location,
                  const ProjectOptions& project, const compose::DeployOptions& options)
      : ctx_(ctx),
        location_(location),
        name_(location.name),
        project_(project),
        options_(options),
        api_(ctx.client, name_) {}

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
    if (info_.service_count > 0) TRYV(confirm_takeover());
    TRYV(project_.has_no_home || is_stack ? load_without_home() : prepare_at_home());
    if (project_.is_dry_run) return preview();
    if (is_adoption()) TRYV(confirm_takeover());
    if (asks_about_stranded()) TRYV(confirm_statement(project_, summarize_stranded(preparation_.stranded)));
    if (session_ && project_.followed) TRYV(confirm_kept_files());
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

  // Without a person at a terminal or in a browser, the warnings must do.
  bool asks_about_stranded() const {
    return !preparation_.stranded.empty() &&
           (project_.edit || (!project_.followed && ::isatty(STDIN_FILENO)));
  }

  Result<> confirm_takeover() const {
    if (!project_.followed || !project_.followed->asks_before_takeover) return {};
    return confirm_statement(
        project_,
        name_ + " is already deployed in another way. The repository takes it over, and keeps its data.");
  }

  // An unattended deployment would lose the warning about such a file.
  Result<> confirm_kept_files() const {
    std::vector<std::string> paths;
    std::ranges::copy_if(preparation_.kept_files, std::back_inserter(paths),
                         project_.followed->is_changed_file);
    for (const std::string& path : project_.followed->removed_files)
      if (project_.checkout->has_loaded(path)) paths.push_back(path);
    if (paths.empty()) return {};
    return confirm_statement(project_,
                             fmt::format("Node {} keeps its own version of {}, so the commit does not change "
                                         "that. To follow the repository, remove the file there.",
                                         node_name_, join(paths, ", ")));
  }

  Result<> find_swarm() {
    Result<client::ProjectInfo> info = api_.inspect();
    if (!info && info.error().is(client::kUnknownRoute)) return fail(info.error());
    TRY(local_, ctx_.client.swarm().local_node());
    if (local_.state == "inactive" && project_.is_dry_run && project_.node.empty()) return {};
    if (local_.state == "inactive" && project_.node.empty()) {
      TRYV(offer_private_swarm(ctx_.client, project_));
      TRY(local_, ctx_.client.swarm().local_node());
      info = api_.inspect();
    }
    if (!info && local_.state == "active" && !local_.is_manager)
      return fail(Code::kUnavailable,
                  "this node is a worker: run the command on a manager, with --node " + local_.hostname);
    TRY(info_, std::move(info));
    return {};
  }

  // ---- Without a home

  Result<> load_without_home() {
    const bool has_variables = !project_.set_variables.empty() || !project_.removed_variables.empty();
    if (!project_.node.empty() || (has_variables && !project_.checkout))
      return fail(Code::kInvalid, "--node, --env and --env-rm do not apply to a project without a home");
    if (project_.checkout) TRYV(project_.checkout->examine(project_.load));
    TRY(const compose::Project project, compose::load_local_project(project_.load, cli::print_stack_warning));
    if (project.section("services").entries.empty()) return fail(Code::kInvalid, "no service selected");
    const std::string repository = home::find_repository_root(project.dir);
    compose::MachineFacts machine = home::read_machine_facts(ctx_);
    machine.read_small_files = [root = repository.empty() ? project.dir : repository](
                                   const std::string& path) { return home::read_small_files(root, path); };
    TRY(preparation_.places, compose::place_services(project, compose::ProjectForm::kOnlySwarm, machine));
    swarm_.emplace(ctx_, project, preparation_, compose::ProjectForm::kOnlySwarm, project_.pulls, options_);
    if (project_.checkout) TRYV(project_.checkout->check_swarm_part(project, swarm_->project()));
    return project_.is_dry_run ? Result<>{} : swarm_->build_images();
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

  home::PrepareRequest make_request() const {
    const compose::LoadOptions& load = project_.load;
    home::PrepareRequest request{
        .project = name_,
        .directory = location_.dir,
        .directory_id = project_.checkout ? "" : home::identify_directory(location_.dir),
        .working_dir = relative_to(location_.dir, load.working_dir),
        .profiles = load.profiles,
        .set_variables = project_.set_variables,
        .removed_variables = project_.removed_variables,
        .is_dry_run = project_.is_dry_run,
        .pulls = project_.pulls,
        .is_move = info_.home && info_.service_count > 0 && info_.home->node_id != node_id_,
        .is_checkout = project_.checkout != nullptr,
        .is_followed = project_.followed.has_value(),
        .may_write = project_.followed && !project_.followed->asks_before_takeover,
        .accepts_all = project_.accepts_all};
    if (!load.files.empty() || load.environment.contains("COMPOSE_FILE"))
      for (const std::string& file : location_.files)
        request.files.push_back(relative_to(location_.dir, file));
    for (const std::string& file : location_.env_files)
      request.env_files.push_back(relative_to(location_.dir, file));
    if (project_.checkout) request.commit = project_.checkout->commit;
    request.edit = project_.edit;
    if (project_.checkout || project_.edit || node_id_ != local_.node_id ||
        !ctx_.client.address().host.starts_with("unix://"))
      return request;

    request.environment = load.environment;
    std::erase_if(*request.environment, [](const auto& entry) {
      return entry.first == "COMPOSE_FILE" || entry.first == "COMPOSE_ENV_FILES" ||
             to_utf8(entry.first + entry.second) != entry.first + entry.second;
    });
    request.default_environment = client::proxy_variables(ctx_.config, ctx_.client.address().host);
    return request;
  }

  Result<> read_swarm_state() {
    home::PrepareRequest& request = session_->request();
    if (local_.is_manager) {
      TRY(const IngressSettings ingress, client::IngressSettingsApi(ctx_.client).get());
      request.serves_traefik_labels = ingress.traefik_labels;
    }
    if (!info_.home) return {};
    TRY(client::HomeReleaseInfo current, api_.read_release());
    request.current = std::move(current.release);
    request.current_containers = std::move(current.containers);
    request.kept_origins = std::move(current.origins);
    return {};
  }

  Result<> prepare() {
    TRYV(read_swarm_state());
    if (!project_.checkout && !project_.edit) describe_checkout(session_->request());
    TRY(preparation_, session_->prepare());
    if (!preparation_.missing_variables.empty())
      return fail(Code::kInvalid,
                  "the project needs these variables: " + join(preparation_.missing_variables, ", "));
    TRY(content_, decode_json<compose::ReleaseContent>(preparation_.release.content));
    if (project_.checkout) TRYV(project_.checkout->examine(location_.dir, content_));
    for (const std::string& name : preparation_.missing_networks)
      if (!ctx_.client.networks().inspect_raw(name, {.swarm_scope_only = true}))
        return fail(Code::kNotFound, compose::kAbsentResource,
                    "network " + name + " declared as external, but could not be found");
    if (node_id_ == local_.node_id)
      preparation_.built_images.clear();  // The manager finds them by their tags.
    TRY(const compose::Project project, compose::load_recorded_project(content_.inputs));
    swarm_.emplace(ctx_, project, preparation_, compose::ProjectForm::kWithHome, project_.pulls, options_);
    return {};
  }

  Result<> prepare_at_home() {
    TRYV(choose_node());
    session_.emplace(ctx_, location_, node_id_ == local_.node_id ? "" : node_id_, make_request(),
                     project_.ask, project_.checkout);
    Result<> prepared = prepare();
    if (!prepared && string_at(ctx_.client.get("/panal/whoami").value_or(nullptr), {"Role"}) == "deploy")
      return fail(Code::kForbidden,
                  "containers on a node need an admin: add --swarm to deploy only swarm services");
    TRYV(std::move(prepared));

    for (const home::StrandedContainer& container : preparation_.stranded)
      preparation_.warnings.push_back(describe_stranded(ctx_.client, node_id_, node_name_, container));
    for (const std::string& warning : preparation_.warnings)
      options_.warn(escape_control_characters(warning));
    if (!options_.shows_progress && !project_.is_dry_run) return {};
    cli::print_escaped_line(fmt::format("Project {} in {}:{}", name_, node_name_, content_.directory));
    print_places(preparation_.places, node_name_);
    if (is_adoption()) cli::print_escaped_line("adopt the existing containers as the first revision");
    print_home_changes(name_, preparation_);
    return {};
  }

  std::string describe_move() const {
    return fmt::format(
        "The containers on {} are removed before those on {} start, and no undo brings them back. "
        "Anonymous volumes stay behind.",
        info_.home->hostname, node_name_);
  }

  // The containers and the directory may have changed while another deployment had the turn.
  Result<> prepare_again(const std::string& predecessor) {
    const bool was_idle = info_.is_settled || info_.last_deployment.empty();
    if (!session_ || (was_idle && predecessor == info_.last_deployment)) return {};
    TRY(info_, api_.inspect());
    return prepare();
  }

  // ---- The deployment

  Result<int> preview() {
    if (!session_) print_places(preparation_.places, node_name_);
    compose::Plan& plan = report_.plan;
    if (local_.is_manager) {
      TRY(plan, swarm_->preview(make_project_json()));
    }
    cli::print_plan(plan);
    print_availability_advice(preparation_.places, node_name_);
    if (session_ && session_->request().is_move) preparation_.questions.push_back(describe_move());
    if (asks_about_stranded()) preparation_.questions.push_back(summarize_stranded(preparation_.stranded));
    for (const std::string& question : preparation_.questions)
      cli::print_escaped_line("The deployment would ask first: " + question);
    if (std::ranges::any_of(
            plan, [](const auto& change) { return !change.error.empty() || !change.obstacle.empty(); }))
      return fail(Code::kInvalid,
                  "the swarm would reject a change, or could not run a task; nothing was changed");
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
    const bool is_moving = session_->request().is_move && project_.is_dry_run;
    return JsonObject{{"NodeID", is_moving && !info_.home->node_id.empty() ? info_.home->node_id : node_id_},
                      {"Release", to_json(preparation_.release)},
                      {"Present", preparation_.present ? to_json(*preparation_.present) : nullptr},
                      {"Steps", to_json(swarm_->home_steps())}};
  }

  Result<int> send() {
    const bool is_move = session_ && session_->request().is_move;
    if (is_move) TRYV(confirm_statement(project_, describe_move()));
    compose::Turn turn(ctx_.client, name_, options_);
    TRYV(turn.wait());
    if (is_move) {
      TRY(const auto warnings, api_.remove_home());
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
  home::Preparation preparation_;
  compose::ReleaseContent content_;
  std::optional<SwarmPart> swarm_;
  ProjectReport report_;
};

}  // namespace

Result<> offer_private_swarm(const client::Client& client, const ProjectOptions& project) {
  TRYV(confirm_statement(
      project,
      "This machine becomes a swarm of one node, which keeps the history and undoes a failed "
      "deployment. It opens no port until you add a node."));
  return cli::create_private_swarm(client);
}

Result<int> deploy_project(const compose::Context& ctx, const compose::ProjectLocation& location,
                           const ProjectOptions& project, const compose::DeployOptions& options) {
  return ProjectDeployer(ctx, location, project, options).run();
}

}  // namespace panal::deploy
