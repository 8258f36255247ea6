#include "cli/home/data_safeguards.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>

#include "base/path.h"
#include "cli/home/edit.h"
#include "client/swarm.h"
#include "client/volumes.h"
#include "compose/plan/convert.h"

namespace panal::home {

namespace {

struct DataSource {
  std::string name;  // a volume's, or an absolute path
  bool is_path() const { return name.starts_with('/'); }
  bool is_anonymous() const { return name.empty() || (name.size() == 64 && !is_path()); }
};
using DataSources = std::map<std::string, DataSource>;  // by target

enum class Mounts { kWritable, kAll };

// Returns the bind mounts and volumes.
DataSources list_data_sources(const compose::Project& project, const std::string& service,
                              Mounts mounts = Mounts::kWritable) {
  DataSources sources;
  const YamlNode* definition = project.find_service(service);
  if (!definition) return sources;
  for (const YamlNode& mount : compose::field_or_empty(*definition, "volumes").items) {
    const std::string source = mount.text_of("source"), target = clean_absolute_path(mount.text_of("target"));
    if (mounts == Mounts::kWritable && compose::is_enabled(mount, "read_only")) continue;
    if (mount.text_of("type") == "bind") sources[target] = {clean_absolute_path(source)};
    if (mount.text_of("type") == "volume")
      sources[target] = {compose::field_or_empty(project.section("volumes"), source).text_of("name")};
  }
  return sources;
}

enum class DataState { kNone, kOnNode, kElsewhere };

// The data of a share, a plugin's volume or a cluster volume is elsewhere.
DataState find_data(const compose::Context& ctx, const DataSource& source) {
  if (source.is_path()) return has_no_data(source.name) ? DataState::kNone : DataState::kOnNode;
  const Result<Json> volume = ctx.client.volumes().inspect_raw(source.name);
  if (source.name.empty() || !volume) return DataState::kNone;
  if (string_at(*volume, {"Driver"}) != "local" || !object_at(*volume, {"Options"}).empty())
    return DataState::kElsewhere;
  return find_data(ctx, {string_at(*volume, {"Mountpoint"})});
}

Result<> refuse_move(const Candidate& candidate, const std::string& cause) {
  return fail(
      Code::kConflict,
      fmt::format("the project has data at its home, and {}; to start without it, run \"panal stack rm {}\"",
                  cause, candidate.project.name));
}

Result<> check_move(const compose::Context& ctx, const Candidate& candidate) {
  if (!candidate.request.is_move || !candidate.survey.previous_project) return {};
  const compose::Project& previous = *candidate.survey.previous_project;
  for (const HomeService& service : candidate.request.current.services)
    for (auto [target, source] : list_data_sources(previous, service.name)) {
      if (const DataSources now = list_data_sources(candidate.project, service.name); now.contains(target))
        source = now.at(target);
      if (source.is_anonymous())
        return refuse_move(
            candidate, fmt::format("the anonymous volume at {} of service {} cannot move: use a named one",
                                   target, service.name));
      if (find_data(ctx, source) == DataState::kNone)
        return refuse_move(candidate,
                           fmt::format("this node lacks {} of service {}: copy or restore the data first",
                                       source.name, service.name));
    }
  // Defaults would take the place of the home's own `.env` and override file.
  for (const auto& [path, content] : candidate.survey.previous->inputs.contents)
    if (is_within(path, previous.dir))
      if (const std::string here = candidate.project.dir + path.substr(previous.dir.size());
          !candidate.content.inputs.contents.contains(here))
        return refuse_move(candidate,
                           fmt::format("runs with {}: copy that to {} on this node first", path, here));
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

// A volume keeps the options with which it was created, so the service would go on writing to the old place.
Result<> check_volume_edits(const compose::Context& ctx, const Candidate& candidate) {
  if (!candidate.survey.previous_project) return {};
  for (const YamlEntry& volume : candidate.project.section("volumes").entries) {
    const YamlNode& earlier =
        compose::field_or_empty(candidate.survey.previous_project->section("volumes"), volume.key);
    const auto options = compose::texts_by_key(volume.value.find("driver_opts"));
    if (options == compose::texts_by_key(earlier.find("driver_opts"))) continue;
    const Result<Json> found = ctx.client.volumes().inspect_raw(volume.value.text_of("name"));
    if (!found || string_at(*found, {"Driver"}) == "panal") continue;
    if (object_at(*found, {"Options"}).size() != options.size() ||
        std::ranges::any_of(options, [&found](const auto& option) {
          return string_at(*found, {"Options", option.first}) != option.second;
        }))
      return fail(Code::kConflict, fmt::format("the volume {} exists with other driver_opts, and cannot "
                                               "change them: give the new one another name",
                                               volume.value.text_of("name")));
  }
  return {};
}

class DataQuestionFinder {
 public:
  DataQuestionFinder(const compose::Context& ctx, const Candidate& candidate)
      : ctx_(ctx), candidate_(candidate), survey_(candidate.survey), project_(candidate.project) {}

  std::vector<std::string> find() && {
    bool adds_service = false;
    for (const YamlEntry& service : project_.section("services").entries) {
      const DataSources now =
          list_data_sources(project_, service.key, has_supplied_files() ? Mounts::kAll : Mounts::kWritable);
      for (const auto& [target, earlier] : find_current_sources(service.key))
        ask_about_mount(service, target, earlier, now.contains(target) ? now.at(target) : DataSource());
      adds_service |= !survey_.containers.contains(service.key) && !was_in_swarm(service.key);
    }
    if (adds_service) ask_about_renamed_services();
    return std::move(questions_);
  }

 private:
  // The original files are unknown, so a difference in the mounts may be a mistake.
  bool has_supplied_files() const { return adopts_with_files(survey_, candidate_.request); }

  // A mounted file may be a secret or a config, and `volumes_from` lists no targets.
  bool loses_mount(const YamlNode& service, const DataSource& earlier) const {
    std::error_code error;
    const bool is_directory = !earlier.is_path() || std::filesystem::is_directory(earlier.name, error);
    return is_directory && !earlier.is_anonymous() && !service.find("volumes_from") &&
           find_data(ctx_, earlier) != DataState::kNone;
  }

  bool was_in_swarm(const std::string& service) const {
    return survey_.previous && std::ranges::count(survey_.previous->swarm_services, service) > 0;
  }

  bool is_pinned_here(const YamlNode& service) const {
    const auto node = ctx_.client.swarm().local_node();
    return node && std::ranges::any_of(
                       compose::texts_of(compose::find_path(service, {"deploy", "placement", "constraints"})),
                       [&node](std::string constraint) {
                         std::erase(constraint, ' ');
                         return lower(constraint) == "node.hostname==" + lower(node->hostname) ||
                                constraint == "node.id==" + node->node_id;
                       });
  }

  DataSources find_current_sources(const std::string& service) const {
    if (!survey_.containers.contains(service))
      return survey_.previous_project && !candidate_.request.is_move
                 ? list_data_sources(*survey_.previous_project, service)
                 : DataSources();
    DataSources sources;
    for (const auto& [target, name] : survey_.containers.at(service).front().mounts)
      sources[target] = {name.starts_with('/') ? clean_absolute_path(name) : name};
    return sources;
  }

  void ask_about_mount(const YamlEntry& service, const std::string& target, const DataSource& earlier,
                       const DataSource& now) {
    if (const std::string cause = find_cause(service, earlier, now); !cause.empty())
      questions_.push_back(
          fmt::format("The service {} starts with nothing at {}, because {}.", service.key, target, cause));
    else if (has_supplied_files() && now.name != earlier.name && loses_mount(service.value, earlier))
      questions_.push_back(fmt::format("The service {} gets {} at {}, instead of {}.", service.key, now.name,
                                       target, earlier.name));
  }

  // The first row that applies decides.
  std::string find_cause(const YamlEntry& service, const DataSource& earlier, const DataSource& now) const {
    const bool is_in_swarm = candidate_.places.is_in_swarm(service.key);
    const bool leaves_home = is_in_swarm && survey_.containers.contains(service.key);
    if (now.is_anonymous() && has_supplied_files() && loses_mount(service.value, earlier))
      return fmt::format("these files do not mount {} there", earlier.name);
    if (now.is_anonymous())
      return leaves_home && earlier.is_anonymous() ? "a swarm service cannot keep its anonymous volume" : "";
    const bool was_empty = earlier.is_path() && exists(earlier.name) && has_no_data(earlier.name);
    if (now.name != earlier.name && !was_empty && find_data(ctx_, now) == DataState::kNone)
      return fmt::format("that mount moves from {} to {}", earlier.name, now.name);
    if (leaves_home && find_data(ctx_, now) == DataState::kOnNode && !is_pinned_here(service.value))
      return fmt::format("its placement permits another node than the one that has {}", now.name);
    if (!is_in_swarm && was_in_swarm(service.key) && find_data(ctx_, now) == DataState::kNone)
      return fmt::format("it leaves the swarm for a node that has no data in {}", now.name);
    return "";
  }

  void ask_about_renamed_services() {
    for (const auto& [service, containers] : survey_.containers) {
      const bool is_own = !survey_.previous || candidate_.request.current.find(service);
      if (project_.defines_service(service) || !is_own) continue;
      for (const auto& [target, source] : find_current_sources(service))
        if (source.is_anonymous() && find_data(ctx_, source) == DataState::kOnNode)
          questions_.push_back(
              fmt::format("The service {} is removed, and neither a renamed one nor a rollback gets its "
                          "anonymous volume {} at {}.",
                          service, source.name, target));
    }
  }

  const compose::Context& ctx_;
  const Candidate& candidate_;
  const HomeSurvey& survey_;
  const compose::Project& project_;
  std::vector<std::string> questions_;
};

}  // namespace

Result<> check_data_is_kept(const compose::Context& ctx, const Candidate& candidate) {
  TRYV(check_volumes_are_converted(ctx, candidate));
  TRYV(check_volume_edits(ctx, candidate));
  return check_move(ctx, candidate);
}

std::vector<std::string> find_data_questions(const compose::Context& ctx, const Candidate& candidate) {
  return DataQuestionFinder(ctx, candidate).find();
}

}  // namespace panal::home
