#include "cli/home/safeguards.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>

#include "base/path.h"
#include "cli/home/data_safeguards.h"
#include "cli/home/edit.h"
#include "client/images.h"
#include "compose/absent_resource.h"
#include "compose/plan/convert.h"
#include "compose/plan/labels.h"

namespace panal::home {

namespace {

Result<> check_variables(const Candidate& candidate) {
  const std::vector<std::string> missing = find_missing_variables(candidate);
  if (missing.empty()) return {};
  // A file on the node would hide the sender's.
  const bool is_tracked =
      candidate.sent && candidate.request.upload->is_git && candidate.sent->is_sent(".env");
  return fail(
      Code::kInvalid,
      fmt::format("the project needs {} {}: {}pass --env NAME=VALUE; the value may be empty",
                  missing.size() == 1 ? "the variable" : "the variables", join(missing, ", "),
                  is_tracked ? "" : "add each to " + candidate.survey.directory + "/.env on its node, or "));
}

// Returns the name or the port that both need, or an empty string.
std::string find_contested(const YamlNode& service, bool is_in_swarm, const client::ContainerSummary& other) {
  if (const std::string name = service.text_of("container_name");
      !name.empty() &&
      (std::ranges::count(other.names, name) > 0 || std::ranges::count(other.names, "/" + name) > 0))
    return "has the name " + name;
  for (const YamlNode& port : compose::field_or_empty(service, "ports").items)
    for (const client::ContainerPort& used : other.ports) {
      const std::string address = port.text_of("host_ip");
      const bool overlaps =
          is_in_swarm ? port.text_of("mode") != "host" : address.empty() || address == used.ip;
      if (overlaps && used.host_port != 0 && used.protocol == port.text_of("protocol") &&
          parse_int(port.text_of("published")) == used.host_port)
        return fmt::format("publishes port {}", used.host_port);
    }
  return "";
}

// The routing mesh would leave such a port to the container, and the service's tasks would still work. A
// followed project also checks its containers, because the same commit may be taking them from another one.
Result<> check_names_and_ports_are_free(const compose::Context& ctx, const Candidate& candidate) {
  if (candidate.content.swarm_services.empty() && !candidate.request.is_followed) return {};
  TRY(const auto containers, ctx.client.containers().list({.all = true}));
  for (const client::ContainerSummary& container : containers) {
    if (candidate.survey.details.contains(container.id) ||
        container.labels.contains("com.docker.swarm.task.id"))
      continue;
    for (const YamlEntry& service : candidate.project.section("services").entries) {
      const bool is_in_swarm = candidate.places.is_in_swarm(service.key);
      if (!is_in_swarm && !candidate.request.is_followed) continue;
      if (const std::string need = find_contested(service.value, is_in_swarm, container); !need.empty())
        return fail(Code::kConflict, compose::kAbsentResource,
                    fmt::format("service {} {}, which the container {} uses", service.key, need,
                                container.names.front()));
    }
  }
  return {};
}

// Such a container would belong to no file, and go on writing to the data that a renamed service now uses.
Result<> check_files_are_complete(const Candidate& candidate) {
  if (!adopts_with_files(candidate.survey, candidate.request)) return {};
  for (const auto& [service, files] : candidate.survey.file_sets)
    if (!candidate.project.defines_service(service) && (files.empty() || !exists(files.front())))
      return fail(
          Code::kConflict,
          fmt::format(
              "these files lack the service {}: add it under that name, or remove its container {} first",
              service, candidate.survey.containers.at(service).front().name));
  return {};
}

// Returns the names of the container's variables that the service gives another value, or none.
Result<std::vector<std::string>> find_changed_variables(const compose::Context& ctx, const std::string& id,
                                                        const YamlNode& service) {
  TRY(const Json container, ctx.client.containers().inspect_raw(id));
  const Json image = ctx.client.images().inspect_raw(string_at(container, {"Image"})).value_or(nullptr);
  const std::vector<std::string> defaults = strings_at(image, {"Config", "Env"});
  const auto wanted = compose::texts_by_key(service.find("environment"));
  std::vector<std::string> changed;
  for (const std::string& entry : strings_at(container, {"Config", "Env"})) {
    const std::string name = entry.substr(0, entry.find('='));
    if (name == entry) continue;  // It has no value.
    if (wanted.contains(name) ? entry != name + "=" + wanted.at(name)
                              : std::ranges::count(defaults, entry) == 0)
      changed.push_back(name);
  }
  std::ranges::sort(changed);
  return changed;
}

class QuestionFinder {
 public:
  QuestionFinder(const compose::Context& ctx, const Candidate& candidate)
      : ctx_(ctx), candidate_(candidate), survey_(candidate.survey), project_(candidate.project) {}

  Result<std::vector<std::string>> find() && {
    ask_about_writes();
    ask_about_outdated_copy();
    ask_about_omitted_files();
    ask_about_lost_variables();
    if (candidate_.request.comes_from_url() && !candidate_.request.may_write)
      TRYV(ask_about_running_containers());
    for (const HomeService& service : candidate_.request.current.services)
      if (project_.disabled_services.find(service.name))
        questions_.push_back("The service " + service.name +
                             " is removed, because its profile is not enabled.");
    std::ranges::move(find_data_questions(ctx_, candidate_), std::back_inserter(questions_));
    return std::move(questions_);
  }

 private:
  void ask_about_writes() {
    const bool may_write = survey_.claim.may_write && survey_.claim.directory == survey_.directory;
    const bool writes =
        candidate_.request.is_followed || (candidate_.sent && !candidate_.sent->replaced().empty());
    if (writes && !may_write && !candidate_.request.may_write)
      questions_.push_back(
          fmt::format("The project lives in {} on its node. Deployments from elsewhere will write "
                      "files there, and keep a copy of each that was changed on the node.",
                      survey_.directory));
  }

  void ask_about_outdated_copy() {
    const auto current = decode_json<compose::ReleaseOrigin>(candidate_.request.current.origin);
    if (!candidate_.sent || candidate_.sent->replaced().empty() || !current) return;
    const compose::ReleaseOrigin& sent = candidate_.request.upload->origin;
    const bool is_other_copy = sent.copy != current->copy;
    const auto& services = candidate_.request.current.services;
    const auto is_kept = [this](const HomeService& service) {
      return project_.defines_service(service.name);
    };
    const std::string advice = " If it is another project, give it another name with -p.";
    if (is_other_copy && !services.empty() && std::ranges::none_of(services, is_kept))
      questions_.push_back("Your copy has none of the services that were deployed last, from " +
                           current->copy + "." + advice);
    else if (is_other_copy && candidate_.request.lacks_current_commit)
      questions_.push_back(fmt::format("Your copy lacks the commit {:.12} that was deployed last, from {}.{}",
                                       current->commit, current->copy, advice));
    else if ((is_other_copy || candidate_.request.commit != current->commit) && sent.time < current->time)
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

  // A repository does not know the flags and the untracked files with which Compose was run.
  Result<> ask_about_running_containers() {
    for (const auto& [service, containers] : survey_.containers)
      if (project_.disabled_services.find(service) && !candidate_.request.current.find(service) &&
          std::ranges::any_of(containers, &compose::ProjectContainer::is_active))
        questions_.push_back("The service " + service + " runs, but no commit reaches it without --profile.");
    if (survey_.previous || !survey_.containers.empty()) return {};

    const std::string name = std::filesystem::path(candidate_.request.directory).filename();
    std::map<std::string, std::string> others;
    TRY(const auto containers, ctx_.client.containers().list({.all = true}));
    for (const client::ContainerSummary& container : containers)
      if (const std::string directory = compose::label_value(container.labels, compose::label::kWorkingDir);
          directory.ends_with("/" + name) &&
          project_.defines_service(compose::label_value(container.labels, compose::label::kService)))
        others[compose::label_value(container.labels, compose::label::kProject)] = directory;
    for (const auto& [other, directory] : others)
      questions_.push_back(
          fmt::format("The project {0} runs from {1}, and {2} starts beside it. If both are the same, "
                      "add \"name: {0}\" to the Compose file instead.",
                      other, directory, project_.name));
    return {};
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

  const compose::Context& ctx_;
  const Candidate& candidate_;
  const HomeSurvey& survey_;
  const compose::Project& project_;
  std::vector<std::string> questions_;
};

}  // namespace

std::vector<std::string> find_missing_variables(const Candidate& candidate) {
  const auto& previous = candidate.survey.previous;
  // A project that Compose runs at home with an unset variable means the same here.
  if (!previous && (candidate.survey.is_sender_at_home || !candidate.survey.containers.empty())) return {};
  std::vector<std::string> missing;
  for (const std::string& name : candidate.content.unset_variables)
    if (!previous || std::ranges::count(previous->unset_variables, name) == 0) missing.push_back(name);
  return missing;
}

Result<> check_candidate(const compose::Context& ctx, const Candidate& candidate) {
  TRYV(check_variables(candidate));
  TRYV(check_files_are_complete(candidate));
  TRYV(check_names_and_ports_are_free(ctx, candidate));
  return check_data_is_kept(ctx, candidate);
}

Result<> check_mounts_stay_in_root(const compose::ProjectInputs& inputs, const std::string& directory,
                                   const std::string& root,
                                   const std::function<bool(const std::string& source)>& needs_repository) {
  compose::LoadOptions options = inputs.load_options();
  options.skip_path_resolution = options.skip_env_resolution = true;
  const auto as_written = compose::load_project(options, compose::make_recorded_reader(inputs));
  if (!as_written) return {};  // The same files have loaded with their paths resolved.
  for (const YamlEntry& service : as_written->section("services").entries)
    for (const YamlNode& mount : compose::field_or_empty(service.value, "volumes").items)
      if (const std::string source = mount.text_of("source");
          mount.text_of("type") == "bind" && source.starts_with('.') &&
          !is_within(clean_absolute_path(directory + "/" + source), root) && needs_repository(source))
        return fail(Code::kInvalid,
                    fmt::format("services.{}.volumes: {} is outside the repository, which the node "
                                "has at {}: use an absolute path",
                                service.key, source, root));
  return {};
}

Result<std::vector<std::string>> find_questions(const compose::Context& ctx, const Candidate& candidate) {
  return QuestionFinder(ctx, candidate).find();
}

// The shell or the tool that has started the containers may have had other variables.
Result<std::vector<std::string>> find_adoption_questions(const compose::Context& ctx,
                                                         const Candidate& candidate,
                                                         const std::vector<ContainerChange>& changes) {
  const HomeSurvey& survey = candidate.survey;
  std::vector<std::string> questions;
  const std::vector<std::string>& unset = candidate.content.unset_variables;
  const auto recreated = std::ranges::find(changes, ContainerAction::kRecreate, &ContainerChange::action);
  if (!survey.previous && !unset.empty() && recreated != changes.end())
    questions.push_back(fmt::format("The container of {} is replaced, and these variables are not set: {}.",
                                    recreated->service, join(unset, ", ")));
  if (!candidate.request.edit || !survey.awaits_files()) return questions;

  for (const ContainerChange& change : changes) {
    if (change.action != ContainerAction::kRecreate || !survey.containers.contains(change.service)) continue;
    TRY(const auto changed, find_changed_variables(ctx, survey.containers.at(change.service).front().id,
                                                   *candidate.project.find_service(change.service)));
    questions.push_back(fmt::format(
        "The container of {} differs from what these files and variables describe, and is replaced.{}",
        change.service, changed.empty() ? "" : " It loses its values of " + join(changed, ", ") + "."));
  }
  return questions;
}

}  // namespace panal::home
