#include "cli/home/safeguards.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "client/volumes.h"
#include "compose/plan/convert.h"

namespace panal::home {

namespace {

struct DataSource {
  std::string name;  // a volume's, or an absolute path
  bool is_path() const { return name.starts_with('/'); }
};

// Returns the writable bind mounts and named volumes, by their targets.
std::map<std::string, DataSource> list_data_sources(const compose::Project& project,
                                                    const std::string& service) {
  std::map<std::string, DataSource> sources;
  const YamlNode* definition = project.find_service(service);
  if (!definition) return sources;
  for (const YamlNode& mount : compose::field_or_empty(*definition, "volumes").items) {
    const std::string source = mount.text_of("source"), target = clean_absolute_path(mount.text_of("target"));
    if (compose::is_enabled(mount, "read_only") || source.empty()) continue;
    if (mount.text_of("type") == "bind") sources[target] = {clean_absolute_path(source)};
    if (mount.text_of("type") == "volume")
      sources[target] = {compose::field_or_empty(project.section("volumes"), source).text_of("name")};
  }
  return sources;
}

bool is_absent(const compose::Context& ctx, const DataSource& source) {
  return source.is_path() ? has_no_data(source.name) : !ctx.client.volumes().inspect(source.name);
}

Result<> check_variables(const Candidate& candidate) {
  const auto& previous = candidate.survey.previous;
  // A project that Compose runs at home with an unset variable means the same here.
  if (!previous && (candidate.survey.is_sender_at_home || !candidate.survey.containers.empty())) return {};
  std::vector<std::string> missing;
  for (const std::string& name : candidate.content.unset_variables)
    if (!previous || std::ranges::count(previous->unset_variables, name) == 0) missing.push_back(name);
  if (missing.empty()) return {};
  return fail(
      Code::kInvalid,
      fmt::format("the project needs {} {}: add each to {}/.env on its node, or pass --env NAME=VALUE; the "
                  "value may be empty",
                  missing.size() == 1 ? "the variable" : "the variables", join(missing, ", "),
                  candidate.survey.directory));
}

Result<> check_data_is_here(const compose::Context& ctx, const Candidate& candidate) {
  const auto& previous = candidate.survey.previous_project;
  if (!candidate.request.is_move || !previous) return {};
  for (const HomeService& service : candidate.request.current.services)
    for (auto [target, source] : list_data_sources(*previous, service.name)) {
      if (const auto now = list_data_sources(candidate.project, service.name); now.contains(target))
        source = now.at(target);
      if (is_absent(ctx, source))
        return fail(
            Code::kConflict,
            fmt::format("the project has data at its home, and this node lacks {} of service {}: copy or "
                        "restore the data first; to start without it, run \"panal stack rm {}\"",
                        source.name, service.name, candidate.project.name));
    }
  return {};
}

// The cluster volume of that name would start empty.
Result<> check_volumes_are_converted(const compose::Context& ctx, const Candidate& candidate) {
  for (const YamlEntry& volume : candidate.project.section("volumes").entries) {
    if (volume.value.text_of("driver") != "panal") continue;
    const std::string name = volume.value.text_of("name");
    if (const auto found = ctx.client.volumes().inspect(name); found && found->driver != "panal")
      return fail(
          Code::kConflict,
          fmt::format("the project's node has a volume named {0} that is not a cluster volume: remove "
                      "its containers there, and keep its data with: panal volume adopt --node NODE {0}",
                      name));
  }
  return {};
}

class QuestionFinder {
 public:
  QuestionFinder(const compose::Context& ctx, const Candidate& candidate)
      : ctx_(ctx), candidate_(candidate), survey_(candidate.survey), project_(candidate.project) {}

  std::vector<std::string> find() && {
    ask_about_writes();
    ask_about_outdated_copy();
    ask_about_omitted_files();
    ask_about_lost_variables();
    for (const HomeService& service : candidate_.request.current.services)
      if (project_.disabled_services.find(service.name))
        questions_.push_back("The service " + service.name +
                             " is removed, because its profile is not enabled.");
    for (const YamlEntry& service : project_.section("services").entries) ask_about_data(service.key);
    return std::move(questions_);
  }

 private:
  void ask_about_writes() {
    const bool may_write = survey_.claim.may_write && survey_.claim.directory == survey_.directory;
    if (candidate_.sent && !candidate_.sent->replaced().empty() && !may_write)
      questions_.push_back(
          fmt::format("The project lives in {} on its node. Deployments from elsewhere will write "
                      "files there, and keep a copy of each that was changed on the node.",
                      survey_.directory));
  }

  void ask_about_outdated_copy() {
    const auto current = decode_json<compose::ReleaseOrigin>(candidate_.request.current.origin);
    if (!candidate_.sent || candidate_.sent->replaced().empty() || !current) return;
    const compose::ReleaseOrigin& sent = candidate_.request.upload->origin;
    if (sent.copy != current->copy && sent.time < current->time)
      questions_.push_back("Your copy is older than the one that was deployed last, from " + current->copy +
                           ".");
  }

  void ask_about_omitted_files() {
    std::set<std::string> earlier, env_files;
    if (const auto& previous = survey_.previous_project; previous && !candidate_.request.is_move) {
      env_files.insert(previous->env_files.begin(), previous->env_files.end());
      if (const std::string path = previous->dir + "/.env";
          survey_.previous->inputs.contents.contains(path) && previous->dir == project_.dir)
        env_files.insert(path);
      earlier = env_files;
      earlier.insert(previous->files.begin(), previous->files.end());
    } else {
      for (const auto& [service, files] : survey_.file_sets)
        if (project_.find_service(service)) earlier.insert(files.begin(), files.end());
    }
    for (const std::string& path : earlier) {
      if (candidate_.content.inputs.contents.contains(path) ||
          (candidate_.sent && candidate_.sent->replaced().contains(path)))
        continue;
      // A restore does not bring back an env file, and defaults would silently take its place.
      if (exists(path))
        questions_.push_back("The project runs with " + path + ", which this command leaves out.");
      else if (env_files.contains(path))
        questions_.push_back("The project runs with " + path + ", which the node no longer has.");
    }
  }

  // A default would silently take the place of such a variable.
  void ask_about_lost_variables() {
    if (!survey_.previous) return;
    for (const auto& [name, value] : survey_.previous->inputs.environment) {
      if (project_.variables.contains(name) || survey_.previous->stored_variables.contains(name)) continue;
      compose::ProjectInputs with_variable = candidate_.content.inputs;
      with_variable.environment[name] = value;
      const auto other = compose::load_recorded_project(with_variable);
      if (!other || !compose::is_same_project(*other, project_))
        questions_.push_back(
            fmt::format("The project runs with the variable {0} of a shell, which is not set now; "
                        "--env {0}=VALUE would store it.",
                        name));
    }
  }

  // Returns the names of the sources by their targets.
  std::map<std::string, std::string> find_current_sources(const std::string& service) const {
    if (survey_.containers.contains(service)) return survey_.containers.at(service).front().mounts;
    std::map<std::string, std::string> sources;
    if (survey_.previous_project && !candidate_.request.is_move)
      for (const auto& [target, source] : list_data_sources(*survey_.previous_project, service))
        sources[target] = source.name;
    return sources;
  }

  void ask_about_data(const std::string& service) {
    const std::map<std::string, DataSource> sources = list_data_sources(project_, service);
    for (const auto& [target, current] : find_current_sources(service)) {
      const DataSource earlier{current.starts_with('/') ? clean_absolute_path(current) : current};
      const bool is_anonymous = current.size() == 64 && !earlier.is_path();
      const auto source = sources.find(target);
      if (source == sources.end() && is_anonymous && candidate_.places.is_in_swarm(service))
        questions_.push_back(
            fmt::format("The service {} starts with nothing at {}, because a swarm service cannot "
                        "keep its anonymous volume.",
                        service, target));
      if (source != sources.end() && source->second.name != earlier.name && is_absent(ctx_, source->second) &&
          !(earlier.is_path() && exists(earlier.name) && has_no_data(earlier.name)))
        questions_.push_back(
            fmt::format("The service {} starts with nothing at {}, because that mount moves from {} to {}.",
                        service, target, earlier.name, source->second.name));
    }
  }

  const compose::Context& ctx_;
  const Candidate& candidate_;
  const HomeSurvey& survey_;
  const compose::Project& project_;
  std::vector<std::string> questions_;
};

}  // namespace

Result<> check_candidate(const compose::Context& ctx, const Candidate& candidate) {
  TRYV(check_variables(candidate));
  TRYV(check_volumes_are_converted(ctx, candidate));
  return check_data_is_here(ctx, candidate);
}

Result<> check_mounts_stay_in_root(const compose::ProjectInputs& inputs, const std::string& directory,
                                   const std::string& root) {
  compose::LoadOptions options = inputs.load_options();
  options.skip_path_resolution = options.skip_env_resolution = true;
  const auto as_written = compose::load_project(options, compose::make_recorded_reader(inputs));
  if (!as_written) return {};  // The same files have loaded with their paths resolved.
  for (const YamlEntry& service : as_written->section("services").entries)
    for (const YamlNode& mount : compose::field_or_empty(service.value, "volumes").items)
      if (const std::string source = mount.text_of("source");
          mount.text_of("type") == "bind" && source.starts_with('.') &&
          !is_within(clean_absolute_path(directory + "/" + source), root))
        return fail(Code::kInvalid,
                    fmt::format("services.{}.volumes: {} is outside the repository, which the node "
                                "does not have: use an absolute path",
                                service.key, source));
  return {};
}

std::vector<std::string> find_questions(const compose::Context& ctx, const Candidate& candidate) {
  return QuestionFinder(ctx, candidate).find();
}

// The shell that has started the containers may have had those variables.
std::string find_adoption_question(const Candidate& candidate, const std::vector<ContainerChange>& changes) {
  const std::vector<std::string>& unset = candidate.content.unset_variables;
  const auto recreated = std::ranges::find(changes, ContainerAction::kRecreate, &ContainerChange::action);
  if (candidate.survey.previous || unset.empty() || recreated == changes.end()) return {};
  return fmt::format("The container of {} is replaced, and these variables are not set: {}.",
                     recreated->service, join(unset, ", "));
}

}  // namespace panal::home
