#include "cli/home/survey.h"

#include "base/path.h"
#include "compose/plan/labels.h"

namespace panal::home {

// Returns the directory from which Compose has created the containers, or an empty string.
static Result<std::string> read_containers(const compose::Context& ctx, const std::string& project,
                                           HomeSurvey& survey) {
  TRY(auto summaries,
      ctx.client.containers().list({.all = true, .filters = compose::project_filter(project)}));
  std::ranges::sort(summaries, {}, &client::ContainerSummary::created);
  std::string directory;
  for (const client::ContainerSummary& summary : summaries) {
    const compose::ProjectContainer container = compose::to_project_container(summary);
    if (container.hash.empty() || container.is_one_off) continue;
    TRY(survey.details[container.id], ctx.client.containers().inspect(container.id));
    survey.containers[container.service].push_back(container);
    const auto list_paths = [&summary](const std::string& label) {
      std::vector<std::string> paths = split(compose::label_value(summary.labels, label), ',');
      std::erase_if(paths, [](const std::string& path) { return !path.starts_with('/'); });
      return paths;
    };
    survey.compose_files = list_paths(compose::label::kConfigFiles);
    survey.env_files = list_paths(compose::label::kEnvFiles);
    std::vector<std::string>& files = survey.file_sets[container.service] = survey.compose_files;
    files.insert(files.end(), survey.env_files.begin(), survey.env_files.end());
    directory = compose::label_value(summary.labels, compose::label::kWorkingDir);
  }
  return directory.starts_with('/') ? clean_absolute_path(directory) : "";
}

static std::string choose_new_directory(const ProjectStore& store, const std::string& projects_dir,
                                        const PrepareRequest& request) {
  const Upload& upload = *request.upload;
  const std::string below = upload.subdirectory.empty() ? "" : "/" + clean_path(upload.subdirectory);
  std::string shared = projects_dir + "/" + upload.repository + below;
  // Two projects from the same files must not share their data.
  if (!below.empty() && is_valid_name(upload.repository, 1) && !store.is_claimed_by_another(shared))
    return shared;
  return projects_dir + "/" + request.project + below;
}

std::string HomeSurvey::find_root() const {
  if (previous && previous->directory == directory) return previous->root;
  const std::string repository = find_repository_root(directory);
  return repository.empty() ? directory : repository;
}

Result<HomeSurvey> survey_home(const compose::Context& ctx, const ProjectStore& store,
                               const std::string& projects_dir, const PrepareRequest& request) {
  HomeSurvey survey;
  TRY(survey.ledger, store.read_ledger());
  TRY(survey.claim, store.read_claim());
  TRY(std::string known, read_containers(ctx, request.project, survey));
  if (!request.current.content.empty()) {
    TRY(survey.previous, decode_json<compose::ReleaseContent>(request.current.content));
    if (!request.is_move) {
      TRY(survey.previous,
          compose::relocate(*survey.previous, survey.previous->directory, survey.claim.directory));
    }
    // A later release may reject what an earlier one has loaded. The containers then describe it.
    if (auto loaded = compose::load_recorded_project(survey.previous->inputs))
      survey.previous_project = std::move(*loaded);
    if (!request.is_move || (!survey.previous->is_in_data_root && exists(survey.previous->directory)))
      known = survey.previous->directory;
  }

  const auto is_senders = [&request](const std::string& path) {
    return !request.directory_id.empty() && identify_directory(path) == request.directory_id;
  };
  if (!known.empty() && (exists(known) || !is_senders(request.directory)))
    survey.directory = known;
  else if (is_senders(request.directory))
    survey.directory = request.directory;
  else if (!survey.claim.directory.empty() && exists(survey.claim.directory))
    survey.directory = survey.claim.directory;
  else if (request.upload)
    survey.directory = choose_new_directory(store, projects_dir, request);
  if (known != survey.directory) survey.former_directory = known;
  survey.is_sender_at_home = is_senders(survey.directory);
  return survey;
}

}  // namespace panal::home
