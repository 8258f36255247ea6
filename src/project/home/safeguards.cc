#include "project/home/safeguards.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "compose/absent_resource.h"
#include "compose/load/discovery.h"
#include "compose/plan/convert.h"
#include "compose/plan/labels.h"
#include "compose/plan/selection.h"
#include "project/model/requests.h"
#include "project/plan/neighbors.h"

namespace panal::project {

using compose::field_or_empty;

namespace {

// A person's directory may lack the repository's layout, and have such a path all the same.
Result<> check_mounts_stay_in_root(const Candidate& candidate) {
  const Release& release = candidate.release;
  if (!candidate.request.source.tree) return {};
  compose::LoadOptions options = release.inputs.load_options();
  options.skip_path_resolution = options.skip_env_resolution = true;
  const auto as_written = compose::load_project(options, compose::make_recorded_reader(release.inputs));
  if (!as_written) return {};  // The same files have loaded with their paths resolved.
  for (const YamlEntry& service : as_written->section("services").entries)
    for (const YamlNode& mount : field_or_empty(service.value, "volumes").items) {
      const std::string source = mount.text_of("source"),
                        path = clean_absolute_path(release.directory + "/" + source);
      if (mount.text_of("type") != "bind" || !source.starts_with('.') || is_within(path, release.root))
        continue;
      const bool is_mounted = candidate.home.list_mounted_paths().contains(path);
      if (release.is_in_data_root || (candidate.files.is_sent(source) && !is_mounted))
        return fail(Code::kInvalid,
                    fmt::format("services.{}.volumes: {} is outside the repository, which the node "
                                "has at {}: use an absolute path",
                                service.key, source, release.root));
    }
  return {};
}

Result<> check_home_service(const Candidate& candidate, const YamlEntry& service, Preparation& out) {
  const Disk& disk = candidate.machine.disk;
  TRYV(compose::check_supported_fields(service.value, service.key));
  TRYV(compose::injected_files(candidate.project, service.value));
  for (const YamlNode& mount : field_or_empty(service.value, "volumes").items) {
    const std::string source = clean_absolute_path(mount.text_of("source"));
    if (mount.text_of("type") != "bind" || candidate.files.has(source)) continue;
    if (!disk.read_link(source).empty())
      return fail(Code::kNotFound,
                  "service " + service.key + " mounts " + source + ", which is a link to nothing");
    const std::optional<Tree>& tree = candidate.request.source.tree;
    if (compose::is_enabled(mount, "read_only") && is_within(source, candidate.release.root))
      out.warnings.push_back("service " + service.key + " mounts " + source +
                             ", which the node does not have" +
                             (tree && tree->is_git ? " and Git does not track" : ""));
  }
  const YamlNode* replicas = compose::find_path(service.value, {"deploy", "replicas"});
  const std::string& reason = candidate.places.services.at(service.key).reason;
  for (const YamlNode& port : field_or_empty(service.value, "ports").items)
    if (replicas && compose::to_integer(*replicas) > 1 &&
        parse_int(port.text_of("published")).value_or(0) > 0)
      return fail(Code::kInvalid, "the containers of service " + service.key + " cannot all publish port " +
                                      port.text_of("published") + " on one node" +
                                      (reason.empty() ? "" : ", where they stay because " + reason));
  for (const std::string& key : compose::volume_keys_of(service.value)) {
    const YamlNode& volume = field_or_empty(candidate.project.section("volumes"), key);
    if (!compose::is_enabled(volume, "external")) continue;
    TRY(const Json found, candidate.machine.engine.inspect(Resource::kVolume, volume.text_of("name")));
    if (found.is_null())
      return fail(Code::kNotFound, compose::kAbsentResource,
                  "external volume \"" + volume.text_of("name") + "\" not found");
  }
  return {};
}

Result<> check_resources(const Candidate& candidate, Preparation& out) {
  const Engine& engine = candidate.machine.engine;
  for (const YamlEntry& network : candidate.project.section("networks").entries) {
    if (!compose::is_enabled(network.value, "external")) continue;
    TRY(const Json found, engine.inspect(Resource::kNetwork, network.value.text_of("name")));
    if (found.is_null()) out.missing_networks.push_back(network.value.text_of("name"));
  }
  // The cluster volume of that name would start empty.
  for (const YamlEntry& volume : candidate.project.section("volumes").entries) {
    if (volume.value.text_of("driver") != "panal") continue;
    TRY(const Json found, engine.inspect(Resource::kVolume, volume.value.text_of("name")));
    if (!found.is_null() && string_at(found, {"Driver"}) != "panal")
      return fail(
          Code::kConflict,
          fmt::format("the project's node has a volume named {0} that is not a cluster volume: remove "
                      "its containers there, and keep its data with: panal volume adopt --node NODE {0}",
                      volume.value.text_of("name")));
  }
  // The routing mesh would leave such a port to the container, and the service's tasks would still work.
  std::vector<PortClaim> claims;
  for (const std::string& name : candidate.release.swarm_services)
    for (const YamlNode& port : field_or_empty(*candidate.project.find_service(name), "ports").items)
      if (port.text_of("mode") != "host")
        claims.push_back({name, port.text_of("published"), port.text_of("protocol"), ""});
  TRY(const auto conflicts, find_port_conflicts(engine, claims, [&](const Container& container) {
        return container.project == candidate.project.name;
      }));
  return conflicts.empty() ? Result<>{} : fail(conflicts.front());
}

// Such a container would belong to no file, and go on writing to the data that a renamed service now uses.
Result<> check_files_are_complete(const Candidate& candidate) {
  if (!candidate.home.awaits_source()) return {};
  for (const auto& [service, containers] : candidate.home.containers) {
    const Container& container = containers.front();
    const bool has_file =
        !container.compose_files.empty() && candidate.machine.disk.exists(container.compose_files.front());
    if (!candidate.project.defines_service(service) && !has_file &&
        container.directory == candidate.release.directory)
      return fail(
          Code::kConflict,
          fmt::format(
              "these files lack the service {}: add it under that name, or remove its container {} first",
              service, container.name));
  }
  return {};
}

// Defaults would take the place of the other home's `.env` and override file.
Result<> check_files_have_moved(const Candidate& candidate) {
  if (!candidate.home.is_elsewhere) return {};
  const Release& previous = *candidate.home.previous;
  const PathMove move(previous.directory, previous.directory, candidate.release.directory);
  for (const auto& [path, content] : previous.inputs.contents)
    if (is_within(path, previous.directory) && !candidate.release.inputs.contents.contains(move(path)))
      return fail(Code::kConflict, fmt::format("the project runs with {}: copy that to {} on this node first",
                                               path, move(path)));
  return {};
}

// Returns the variables that the env files for interpolation set.
Variables read_env_files(compose::ProjectInputs inputs) {
  std::erase_if(inputs.environment, [](const auto& entry) { return entry.first != "HOME"; });
  const auto found =
      compose::discover_project_files(inputs.load_options(), compose::make_recorded_reader(inputs));
  return found ? found->variables : Variables();
}

class ConsequenceFinder {
 public:
  ConsequenceFinder(const Candidate& candidate, const Plan& plan)
      : candidate_(candidate),
        disk_(candidate.machine.disk),
        home_(candidate.home),
        source_(candidate.request.source),
        project_(candidate.project),
        release_(candidate.release),
        plan_(plan),
        writes_(std::ranges::any_of(plan.files, [](const auto& entry) { return entry.second.is_change(); })) {
  }

  Result<std::vector<Consequence>> find() && {
    const bool may_write = release_.is_in_data_root || candidate_.request.consent.may_write ||
                           !candidate_.request.directory.empty() || !home_.ledger.files.empty();
    if (writes_ && !may_write)
      add(ConsequenceKind::kNewDirectory, release_.directory,
          "The project lives in {} on its node. Deployments from elsewhere will write files there, and keep "
          "a copy of each that was changed on the node.",
          release_.directory);
    if (writes_) check_age_of_copy();
    if (!home_.is_elsewhere) check_omitted_files();
    if (home_.previous) check_variables();
    check_profiles();
    if (!home_.previous && home_.containers.empty()) TRYV(check_for_second_copy());
    for (const auto& [service, step] : plan_.services)
      if (home_.awaits_source() && !step.recreate.empty()) TRYV(check_adopted(*step.recreate.front()));
    return std::move(out_);
  }

 private:
  template <class... Args>
  void add(ConsequenceKind kind, const std::string& object, fmt::format_string<Args...> format,
           Args&&... args) {
    out_.push_back({kind, object, fmt::format(format, std::forward<Args>(args)...)});
  }

  void check_age_of_copy() {
    const auto current = decode_json<ReleaseOrigin>(candidate_.request.current.origin);
    if (!source_.tree || !current) return;
    const ReleaseOrigin& sent = source_.tree->origin;
    const bool is_other_copy = sent.copy != current->copy;
    const auto& services = candidate_.request.current.services;
    const auto is_kept = [this](const HomeService& service) {
      return project_.defines_service(service.name);
    };
    const auto warn = [&](const std::string& what, std::string_view advice) {
      add(ConsequenceKind::kOlderCopy, current->copy, "Your copy {} deployed last, from {}.{}", what,
          current->copy, advice);
    };
    constexpr std::string_view kAdvice = " If it is another project, give it another name with -p.";
    if (is_other_copy && !services.empty() && std::ranges::none_of(services, is_kept))
      warn("has none of the services that were", kAdvice);
    else if (is_other_copy && source_.lacks_current_commit)
      warn(fmt::format("lacks the commit {:.12} that was", current->commit), kAdvice);
    else if ((is_other_copy || source_.commit != current->commit) && sent.time < current->time)
      warn("is older than the one that was", "");
  }

  // Defaults would silently take the place of an env file.
  void check_omitted_files() {
    std::map<std::string, bool> earlier;  // whether it is an env file
    const std::string dot_env = home_.directory + "/.env";
    const auto add_files = [&earlier](const std::vector<std::string>& files,
                                      const std::vector<std::string>& env_files) {
      for (const std::string& path : files) earlier[path] = false;
      for (const std::string& path : env_files) earlier[path] = true;
    };
    if (!home_.is_deployed) {
      for (const auto& [service, containers] : home_.containers)
        if (project_.find_service(service))
          add_files(containers.front().compose_files, containers.front().env_files);
      std::erase_if(earlier, [this](const auto& entry) { return !disk_.exists(entry.first); });
      if (!earlier.empty() && home_.env_files.empty() && disk_.exists(dot_env)) earlier[dot_env] = true;
    } else {
      add_files(home_.previous->list_compose_files(), home_.previous->inputs.env_files);
      if (home_.previous->inputs.contents.contains(dot_env)) earlier[dot_env] = true;
    }
    const PathMove move(home_.directory, home_.previous ? home_.previous->root : home_.directory,
                        release_.directory);
    for (const auto& [former, is_env] : earlier) {
      const std::string path = move(former);
      const bool is_there =
          !read_planned_version(disk_, plan_, path).empty() && !disk_.target_status(path).is_directory();
      if (!release_.inputs.contents.contains(path) && (is_there || is_env))
        add(ConsequenceKind::kDropsInput, path, "The project runs with {}, which {}.", former,
            is_there         ? "this command leaves out"
            : path == former ? "the node no longer has"
                             : release_.directory + " lacks");
    }
  }

  void check_variables() {
    const Release& previous = *home_.previous;
    const Variables now = read_env_files(release_.inputs), before = read_env_files(previous.inputs);
    const auto is_edited = [&](const std::string& name) {
      return now.contains(name) && (!before.contains(name) || before.at(name) != now.at(name));
    };
    for (const auto& [name, value] : previous.inputs.environment) {
      if (release_.inputs.environment.contains(name) || is_edited(name) ||
          previous.stored_variables.contains(name))
        continue;
      compose::ProjectInputs with_variable = release_.inputs;
      with_variable.environment[name] = value;
      if (const auto other = compose::load_recorded_project(with_variable);
          !other || !compose::is_same_project(*other, project_))
        add(ConsequenceKind::kDropsInput, name,
            "The project runs with the variable {0} of a shell, which is not set now; --env {0}=VALUE would "
            "store it.",
            name);
    }
    for (const auto& [name, value] : release_.stored_variables) {
      if (is_edited(name) && now.at(name) != value && !source_.set_variables.contains(name))
        add(ConsequenceKind::kWithholdsChange, name,
            "The env file has a new value for {0}, but the one that is stored with the project applies; "
            "--env-rm {0} would remove that.",
            name);
    }
  }

  // A tree does not know the flags with which Compose was run.
  void check_profiles() {
    for (const YamlEntry& service : project_.disabled_services.entries) {
      const bool runs =
          home_.containers.contains(service.key) && home_.containers.at(service.key).front().is_active();
      if (candidate_.request.current.find(service.key))
        add(ConsequenceKind::kDropsInput, service.key,
            "The service {} is removed, because its profile is not enabled.", service.key);
      else if (runs && !home_.is_deployed && source_.tree)
        add(ConsequenceKind::kDropsInput, service.key,
            "The service {} runs, but no deployment reaches it without --profile.", service.key);
    }
  }

  // Compose may run a checkout of the same directory under another name.
  Result<> check_for_second_copy() {
    if (!source_.tree || source_.has_name) return {};
    const std::string name =
        source_.directory.substr(std::min(source_.directory.rfind('/'), source_.directory.size()));
    std::map<std::string, std::string> others;
    for (const YamlEntry& service : project_.section("services").entries) {
      TRY(const auto found, name.empty() ? std::vector<Container>()
                                         : candidate_.machine.engine.find(
                                               "label", {compose::label::kService + "=" + service.key,
                                                         compose::label::kWorkingDir}));
      for (const Container& container : found)
        if (container.directory.ends_with(name) &&
            !is_within(container.directory, candidate_.machine.data_root + "/projects"))
          others[container.project] = container.directory;
    }
    for (const auto& [other, directory] : others)
      add(ConsequenceKind::kOther, other,
          "The project {0} runs from {1}, and {2} starts beside it. If both are the same, add \"name: {0}\" "
          "to the Compose file instead.",
          other, directory, project_.name);
    return {};
  }

  // The shell or the tool that has started the container may have had other files and variables.
  Result<> check_adopted(const Container& container) {
    TRY(const Json image, candidate_.machine.engine.inspect(Resource::kImage, container.image_id));
    const Json request = parse_request(release_.find(container.service)->request);
    const std::vector<std::string> defaults = strings_at(image, {"Config", "Env"}),
                                   wanted = strings_at(request, {"Env"});
    std::vector<std::string> variables;
    for (const std::string& entry : strings_at(container.inspected, {"Config", "Env"}))
      if (entry.contains('=') && std::ranges::count(defaults, entry) + std::ranges::count(wanted, entry) == 0)
        variables.push_back(entry.substr(0, entry.find('=')));
    std::ranges::sort(variables);
    std::string details = variables.empty() ? "" : " It loses its values of " + join(variables, ", ") + ".";

    const auto is_lost = [this](const std::string& path) { return !disk_.exists(path); };
    const bool is_unknown =
        container.directory == release_.directory && (std::ranges::any_of(container.compose_files, is_lost) ||
                                                      std::ranges::any_of(container.env_files, is_lost));
    for (const auto& [target, mount] : list_mounts(request))
      if (is_unknown && container.mounts.contains(target) && !mount.source.empty() &&
          container.mounts.at(target) != mount.source)
        details += fmt::format(" It gets {} at {}, instead of {}.", mount.source, target,
                               container.mounts.at(target));
    if (is_unknown || !variables.empty())
      add(ConsequenceKind::kDropsInput, container.name,
          "The container of {} differs from what these files and variables describe, and is replaced.{}",
          container.service, details);
    return {};
  }

  const Candidate& candidate_;
  const Disk& disk_;
  const HomeState& home_;
  const Source& source_;
  const compose::Project& project_;
  const Release& release_;
  const Plan& plan_;
  const bool writes_;
  std::vector<Consequence> out_;
};

}  // namespace

Result<> check_candidate(const Candidate& candidate, Preparation& out) {
  TRYV(check_mounts_stay_in_root(candidate));
  TRYV(check_files_are_complete(candidate));
  TRYV(check_files_have_moved(candidate));
  std::vector<std::string> names;
  for (const YamlEntry& service : candidate.project.section("services").entries) {
    if (candidate.places.is_in_swarm(service.key)) continue;
    names.push_back(service.key);
    TRYV(check_home_service(candidate, service, out));
  }
  TRYV(compose::check_container_names(candidate.project.section("services"), names));
  return check_resources(candidate, out);
}

// A variable that Compose runs the project without means the same here, unless a container would change.
std::vector<std::string> find_missing_variables(const Candidate& candidate, const Plan* plan) {
  const HomeState& home = candidate.home;
  const auto is_recreated = [](const auto& entry) { return !entry.second.recreate.empty(); };
  if (!home.is_deployed || home.awaits_source()) {
    const bool is_known = !home.containers.empty() || !candidate.request.source.tree;
    if (is_known && !(plan && std::ranges::any_of(plan->services, is_recreated))) return {};
  }
  std::vector<std::string> missing = candidate.release.unset_variables;
  if (home.is_deployed)
    std::erase_if(missing, [&home](const std::string& name) {
      return std::ranges::count(home.previous->unset_variables, name) > 0;
    });
  return missing;
}

Result<std::vector<Consequence>> find_consequences(const Candidate& candidate, const Plan& plan) {
  return ConsequenceFinder(candidate, plan).find();
}

}  // namespace panal::project
