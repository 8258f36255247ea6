#include "cli/deploy/swarm_part.h"

#include "cli/compose/swarm/displacement.h"
#include "cli/compose/swarm/service_images.h"
#include "cli/compose/swarm/single_writes.h"
#include "cli/compose/swarm/stack_snapshot.h"
#include "sys/tls/sha256_digest.h"

namespace panal::deploy {

SwarmPart::SwarmPart(const compose::Context& ctx, const compose::Project& project,
                     const project::Preparation& preparation, compose::ProjectForm form, bool pulls,
                     compose::DeployOptions options)
    : ctx_(ctx),
      whole_(project),
      places_(preparation.places),
      order_(compose::order_parts(project, places_)),
      options_(std::move(options)) {
  compose::SwarmPart part = compose::make_swarm_part(project, places_, form, sha256_hex);
  project_ = std::move(part.project);
  for (const auto& [service, image_id] : preparation.built_images)
    project_.model.at("services").at(service).at("image") = YamlNode::string(image_id);
  for (const auto& [path, content] : preparation.swarm_files)
    part.files[path] = base64_decode(content).value_or("");

  options_.steps = {.services = order_.swarm_services, .prune = true};
  options_.images.force_build = true;
  options_.keeps_images = !pulls;
  options_.send_credentials = options_.resolves_in_dry_run = true;
  options_.read = [files = std::move(part.files), form](const std::string& path) -> Result<std::string> {
    if (files.contains(path)) return files.at(path);
    return form == compose::ProjectForm::kOnlySwarm
               ? compose::read_project_file(path)
               : fail(Code::kNotFound, "the project's node has not sent " + path);
  };
}

bool SwarmPart::has_objects() const {
  return !order_.swarm_services.empty() || !project_.section("networks").entries.empty();
}

Result<> SwarmPart::build_images() const {
  compose::ServiceImages images(ctx_, project_, options_);
  for (const std::string& service : order_.swarm_services) TRYV(images.prepare(service));
  return {};
}

Result<compose::ProjectSteps> SwarmPart::read_steps(const compose::Context& ctx) const {
  TRY(compose::ProjectSteps made, compose::read_stack_steps(ctx, project_, options_));
  compose::add_home_dependencies(whole_, places_, made.steps);
  if (!compose::fits_one_request(made.steps))
    return fail(Code::kTooLarge,
                "the swarm services exceed the size of one deployment: use \"panal stack deploy\"");
  return made;
}

Result<compose::ProjectSteps> SwarmPart::make_steps(const Json& request) const {
  compose::Context reader = ctx_;
  reader.client = compose::with_new_deployment_id(ctx_.client);
  TRY(compose::ProjectSteps made, read_steps(reader));
  if (std::ranges::any_of(made.steps, &compose::StackStep::is_removal))
    TRYV(compose::mark_displaced_services(reader, project_.name, made.steps, compose::Sender::kLeader,
                                          request));
  return made;
}

Result<compose::Plan> SwarmPart::preview(const Json& request) const {
  compose::Context dry_run = ctx_;
  dry_run.client = compose::with_new_deployment_id(ctx_.client);
  dry_run.dry_run = true;
  TRY(const compose::ProjectSteps made, read_steps(dry_run));
  compose::DeployOptions options = options_;
  options.project = request;
  return compose::preview_steps(dry_run.client, project_.name, made.steps, options, compose::Sender::kLeader);
}

}  // namespace panal::deploy
