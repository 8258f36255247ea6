#include "cli/browser/edit.h"

#include <algorithm>

#include "base/fd.h"
#include "cli/compose/swarm/removal.h"
#include "cli/deploy/deployer.h"
#include "cli/deploy/report.h"
#include "cli/stack/export.h"
#include "client/swarm.h"
#include "compose/spec/scalars.h"
#include "compose/stack/stack.h"
#include "project/home/edit.h"
#include "project/machine/local_disk.h"

namespace panal::browser {

namespace {

constexpr const char* kExportName = "compose.yaml";

std::vector<std::string> list_texts(const std::vector<project::Consequence>& consequences) {
  std::vector<std::string> texts;
  std::ranges::transform(consequences, std::back_inserter(texts), &project::Consequence::text);
  return texts;
}

JsonArray describe_home_plan(const std::string& name, const project::Preparation& preparation) {
  JsonArray plan;
  const auto add = [&plan](const std::string& container, const project::ContainerChange& change) {
    const compose::PlannedChange entry{.action = compose::PlannedChange::Action::kUpdate,
                                       .kind = "container",
                                       .name = container,
                                       .image = change.image,
                                       .fields = change.fields};
    plan.emplace_back(compose::plan_json({entry})[0]).get_object()["act"] = name_of(change.action);
  };
  for (const project::ContainerChange& change : preparation.changes)
    add(compose::scoped_name(name, change.service), change);
  for (const std::string& guest : preparation.guests) {
    add(guest, {project::ContainerAction::kRestart});
    plan.back().get_object()["guest"] = true;
  }
  return plan;
}

Json describe_data_changes(std::vector<project::DataChange> changes) {
  for (project::DataChange& change : changes) change.source = deploy::format_mount_source(change.source);
  return to_json(changes);
}

class EditDeployer {
 public:
  EditDeployer(const compose::Context& ctx, const Target& target, ProjectJobRequest request, bool is_dry_run)
      : ctx_(ctx),
        target_(target),
        request_(std::move(request)),
        checkout_("/tmp/project", /*url=*/"", /*commit=*/"", /*time=*/0),
        project_{.load = {.name = target.name, .working_dir = checkout_.root},
                 .node = target.node_id,
                 .has_no_home = request_.has_no_home || target.is_stack(),
                 .is_dry_run = is_dry_run,
                 .pulls = request_.pulls,
                 .ask = std::bind_front(&EditDeployer::ask, this),
                 .report = &report_,
                 .accepted = request_.accepted,
                 .skips_checkpoint = request_.skips_checkpoint} {}

  Result<> run() {
    compose::ProjectLocation location{.name = target_.name, .dir = checkout_.root};
    if (project_.has_no_home) {
      TRYV(write_files());
    } else {
      project_.edit = request_.edit;
      project_.set_variables = request_.variables;
      project_.removed_variables = request_.removed_variables;
    }
    const auto warn = [this](const std::string& text) {
      if (std::ranges::count(warnings_, text) == 0) warnings_.push_back(to_utf8(text));
    };
    TRYV(deploy::deploy_project(ctx_, location, project_,
                                {.atomic = compose::Atomic::kUnattended,
                                 .shows_progress = project_.is_dry_run,
                                 .warn = warn,
                                 .warn_about_image = warn}));
    return {};
  }

  const compose::Plan& plan() const { return report_.plan; }

  JsonObject describe(const Result<>& result) const {
    if (!questions_.empty()) return {{"Questions", to_json(questions_)}};
    JsonObject out = project_.is_dry_run ? describe_preview() : JsonObject();
    out["Warnings"] = to_json(warnings_);
    if (!report_.deployment.empty()) out["Deployment"] = report_.deployment;
    // A dry run pulls nothing, so it may miss a newer image.
    if (result && report_.is_unchanged && !report_.adopts && !(project_.is_dry_run && project_.pulls))
      out["Unchanged"] = true;
    if (const std::vector<std::string>& missing = report_.preparation.missing_variables; !missing.empty()) {
      out["MissingVariables"] = to_json(missing);
      out["Error"] = "the project needs these variables: " + join(missing, ", ");
    } else if (!result) {
      add_error(result.error().message, out);
    }
    return out;
  }

 private:
  Result<> ask(const std::vector<project::Consequence>& questions) {
    questions_ = list_texts(questions);
    return fail(Code::kCancelled, join(questions_, " "));
  }

  Result<> write_files() {
    TRYV(remove_tree(checkout_.root));  // An export may have been tried there.
    for (const SourceText& file : request_.edit.files) {
      const std::string path = checkout_.root + "/" + file.name;
      TRYV(make_dirs(compose::parent_dir(path), 0755));
      TRYV(write_file(path, file.content(), file.is_script() ? 0755 : 0644));
    }
    project_.checkout = &checkout_;
    compose::LoadOptions& load = project_.load;
    load.is_stack_name = target_.is_stack();
    load.profiles = request_.edit.profiles.value_or(std::vector<std::string>());
    load.environment = request_.variables;
    project::add_stack_env(project::local_disk(), request_.edit, checkout_.root, load.env_files);
    TRY(const compose::Project project, compose::load_project(load, compose::read_project_file));
    for (const std::string& warning : project.warnings) warnings_.push_back(shorten_paths(warning));
    std::vector<std::string>& missing = report_.preparation.missing_variables;
    missing.assign(project.unset_variables.begin(), project.unset_variables.end());
    return missing.empty() ? Result<>{} : fail(Code::kInvalid, "variables are missing");
  }

  JsonObject describe_preview() const {
    const project::Preparation& preparation = report_.preparation;
    JsonArray places, plan = describe_home_plan(target_.name, preparation);
    const size_t at_home = plan.size();
    for (const auto& [name, place] : preparation.places.services)
      places.push_back(
          JsonObject{{"Service", name}, {"InSwarm", place.is_in_swarm}, {"Reason", place.reason}});
    for (Json& change : compose::plan_json(report_.plan)) plan.push_back(std::move(change));
    for (size_t i = 0; i < report_.plan.size(); ++i)
      if (const std::string& obstacle = report_.plan[i].obstacle; !obstacle.empty())
        plan[at_home + i].get_object().emplace("error", obstacle);
    return {{"Places", std::move(places)},
            {"Node", report_.node},
            {"Adopts", report_.adopts},
            {"FileChanges", to_json(preparation.file_changes)},
            {"Plan", std::move(plan)},
            {"Questions", to_json(list_texts(report_.questions))},
            {"DataChanges", describe_data_changes(preparation.data_changes)}};
  }

  // The loader's messages have the form PATH:LINE:COLUMN: TEXT.
  void add_error(const std::string& message, JsonObject& out) const {
    size_t longest = 0;
    for (const SourceText& file : request_.edit.files) {
      const size_t at = message.find("/" + file.name + ":");
      if (at == message.npos || file.name.size() < longest) continue;
      const std::vector<std::string> parts = split(message.substr(at + file.name.size() + 2), ':');
      longest = file.name.size();
      out["File"] = file.name;
      if (parts.size() > 2 && parse_int(parts[0]) && parse_int(parts[1]))
        out.insert({{"Line", *parse_int(parts[0])}, {"Column", *parse_int(parts[1])}});
    }
    out["Error"] = shorten_paths(message);
  }

  std::string shorten_paths(std::string text) const {
    for (size_t at = 0; (at = text.find(checkout_.root + "/", at)) != text.npos;)
      text.erase(at, checkout_.root.size() + 1);
    return to_utf8(text);
  }

  const compose::Context& ctx_;
  const Target& target_;
  const ProjectJobRequest request_;
  deploy::Checkout checkout_;
  deploy::ProjectReport report_;
  deploy::ProjectOptions project_;
  std::vector<std::string> questions_, warnings_;
};

// Returns what a deployment of the stack's own export would change.
Result<compose::Plan> try_export(const compose::Context& ctx, const Target& target, const std::string& text) {
  EditDeployer trial(ctx, target, {.edit = {.files = {{kExportName, text}}}}, /*is_dry_run=*/true);
  TRYV(trial.run());
  return cli::list_export_differences(trial.plan());
}

// Returns a file that deploys the stack as it is, with the tags in place of the digests if it `pulls`.
Result<std::string> export_faithfully(const compose::Context& ctx, const Target& target, bool pulls) {
  TRY(std::string text, cli::export_stack_text(ctx, target.name));
  TRY(const compose::Plan differences, try_export(ctx, target, text));
  if (!differences.empty())
    return fail(Code::kConflict, "a Compose file cannot express everything that " + differences.front().name +
                                     " has: deploy the stack's own file instead");
  TRY(const auto services, ctx.client.services().list(compose::stack_filter(target.name)));
  for (const client::ServiceInfo& service : services) {
    const std::string& image = service.image();
    const auto named = service.labels.find(kStackImageLabel);
    if (!pulls || !image.contains('@') || (named != service.labels.end() && named->second.contains('@')))
      continue;
    if (const size_t at = text.find(image); at != text.npos)
      text.replace(at, image.size(), image.substr(0, image.find('@')));
  }
  return text;
}

}  // namespace

Result<JsonObject> prepare_rollback(const compose::Context& ctx, const ProjectJob& job) {
  TRY(const auto plan, deploy::prepare_rollback(ctx, job.request.to,
                                                {.project = job.project,
                                                 .is_dry_run = job.action == ProjectAction::kPreview,
                                                 .returns_data = job.request.returns_data,
                                                 .consent = {.accepted = job.request.accepted}}));
  if (!plan) return JsonObject();
  return JsonObject{{"Plan", describe_home_plan(job.project, *plan)},
                    {"FileChanges", to_json(plan->file_changes)},
                    {"DataChanges", describe_data_changes(plan->data_changes)},
                    {"CanReturnData", plan->can_return_data},
                    {"Warnings", to_json(plan->warnings)},
                    {"Questions", to_json(plan->questions)}};
}

JsonObject deploy_edit(const compose::Context& ctx, const Target& target, const ProjectJob& job) {
  ProjectJobRequest request = job.request;
  if (target.is_stack() && !request.changes_source()) {
    const Result<std::string> text = export_faithfully(ctx, target, request.pulls);
    if (!text) return {{"Error", to_utf8(text.error().message)}};
    request.edit.files = {{kExportName, *text}};
  }
  EditDeployer deployer(ctx, target, std::move(request), job.action == ProjectAction::kPreview);
  return deployer.describe(deployer.run());
}

Result<JsonObject> read_stack_source(const compose::Context& ctx, const Target& target) {
  TRY(const std::string text, cli::export_stack_text(ctx, target.name));
  JsonObject out{{"Files", to_json(std::vector<SourceText>{{kExportName, text}})}, {"Exported", true}};
  if (const Result<compose::Plan> differences = try_export(ctx, target, text))
    out["Plan"] = compose::plan_json(*differences);
  else
    out["Warnings"] = to_json(
        std::vector{"The file was not checked against the stack: " + to_utf8(differences.error().message)});
  return out;
}

}  // namespace panal::browser
