#include "cli/home/images.h"

#include <algorithm>
#include <filesystem>

#include "base/path.h"
#include "cli/compose/operations/images.h"
#include "client/images.h"
#include "compose/plan/convert.h"

namespace panal::home {

static Json inspect_local_image(const compose::Context& ctx, const std::string& reference) {
  return ctx.client.images().inspect_raw(reference).value_or(nullptr);
}

bool is_local_only(const compose::Context& ctx, const std::string& image_id) {
  const auto client = ctx.client.with_api_version("1.53", "the origin of an image");
  const auto image =
      client && !image_id.empty() ? client->images().inspect_raw(image_id) : Result<Json>(nullptr);
  return image && !image->is_null() && array_at(*image, {"Identity", "Pull"}).empty();
}

// A container is more recent than a release, because an updater may have replaced it.
static std::string find_earlier_image(const Candidate& candidate, const std::string& service) {
  const std::string reference = compose::service_image(candidate.project, service);
  if (const auto found = candidate.survey.containers.find(service);
      found != candidate.survey.containers.end()) {
    const client::ContainerDetails& container = candidate.survey.details.at(found->second.front().id);
    return container.image == reference ? container.image_id : "";
  }
  const HomeService* released = candidate.request.current.find(service);
  return released && released->image == reference ? released->image_id : "";
}

// Another builder has made the image, so a build would give another one even from the same sources.
static bool are_sources_older(const Candidate& candidate, const YamlNode& service, const Json& image) {
  namespace fs = std::filesystem;
  const int64_t built =
      parse_rfc3339(string_at(image, {"Created"})).value_or(WallTime()).time_since_epoch() / 1s;
  std::set<std::string> skipped;
  for (const YamlEntry& other : candidate.project.section("services").entries)
    for (const std::string& path : compose::list_mounted_paths(candidate.project, other.value))
      if (fs::is_directory(path)) skipped.insert(path);

  for (const std::string& source : compose::list_build_paths(candidate.project, service)) {
    const auto is_below = [&source](const auto& file) { return is_within(file.first, source); };
    if (candidate.sent && std::ranges::any_of(candidate.sent->replaced(), is_below)) return false;
    std::error_code error;
    for (auto entry = fs::recursive_directory_iterator(source, error); !error && entry != fs::end(entry);
         entry.increment(error)) {
      if (entry->path().filename() == ".git" || skipped.contains(entry->path()))
        entry.disable_recursion_pending();
      if (!entry->is_directory(error) && read_modification_time(entry->path()) > built) return false;
    }
  }
  return true;
}

// People keep a `build` section beside a published image without having its sources.
static bool is_built(const Candidate& candidate, const YamlNode& service) {
  if (!service.find("build") || !service.find("image")) return service.find("build") != nullptr;
  const auto is_there = [&candidate](const std::string& source) {
    const auto is_below = [&source](const auto& file) { return is_within(file.first, source); };
    return exists(source) || (candidate.sent && std::ranges::any_of(candidate.sent->replaced(), is_below));
  };
  return std::ranges::all_of(compose::list_build_paths(candidate.project, service), is_there);
}

static bool may_keep_image(const Candidate& candidate, const YamlNode& service, const Json& earlier) {
  if (candidate.request.pulls) return false;
  if (is_built(candidate, service))
    return !candidate.survey.previous && are_sources_older(candidate, service, earlier);
  const std::string policy = service.text_of("pull_policy");
  return policy.empty() || compose::parse_pull_policy(policy) == compose::PullPolicy::kMissing;
}

ImageIds find_kept_images(const compose::Context& ctx, const Candidate& candidate,
                          std::vector<std::string>& warnings) {
  ImageIds kept;
  for (const auto& [name, mark, service] : candidate.project.section("services").entries) {
    if (candidate.request.is_dry_run && is_built(candidate, service))
      warnings.push_back("A dry run builds nothing. The service " + name +
                         " also restarts if the build changes its image.");
    if (candidate.places.is_in_swarm(name)) continue;
    const std::string reference = compose::service_image(candidate.project, name);
    const Json tagged = inspect_local_image(ctx, reference);
    const std::string tagged_id = string_at(tagged, {"Id"}), earlier_id = find_earlier_image(candidate, name);
    const Json earlier = earlier_id == tagged_id ? tagged : inspect_local_image(ctx, earlier_id);

    if (!earlier_id.empty() && !earlier.is_null() && may_keep_image(candidate, service, earlier)) {
      kept[name] = earlier_id;
      if (!tagged_id.empty() && tagged_id != earlier_id)
        warnings.push_back("service " + name + " keeps its image, although " + reference +
                           " now names another one: --pull would update it");
    } else if (candidate.request.pulls && !service.find("build") && is_local_only(ctx, tagged_id)) {
      kept[name] = tagged_id;
      warnings.push_back(reference + " has come from no registry, so service " + name +
                         " gets the node's image");
    } else if (candidate.request.is_dry_run) {
      kept[name] = tagged_id;
    }
  }
  return kept;
}

bool needs_registry(const Candidate& candidate, const ImageIds& kept) {
  return std::ranges::any_of(candidate.project.section("services").entries, [&](const YamlEntry& service) {
    return candidate.places.is_in_swarm(service.key) ? is_built(candidate, service.value)
                                                     : !kept.contains(service.key);
  });
}

Result<ImageIds> provide_images(const compose::Context& ctx, const Candidate& candidate,
                                const compose::Project& sources, const ImageIds& kept) {
  compose::ImageOptions options{.pinned = kept};
  if (candidate.request.pulls) options.pull = compose::PullPolicy::kAlways;
  std::vector<std::string> at_home;
  ImageIds ids;
  compose::ImageBuilder builder(ctx, sources);
  for (const auto& [name, mark, service] : candidate.project.section("services").entries) {
    if (is_built(candidate, service)) options.always_built.insert(name);
    if (!candidate.places.is_in_swarm(name)) {
      at_home.push_back(name);
    } else if (is_built(candidate, service)) {
      TRYV(builder.build(name));
      ids[name] = string_at(inspect_local_image(ctx, compose::service_image(sources, name)), {"Id"});
    }
  }
  TRY(const auto resolved, compose::ensure_images(ctx, sources, at_home, options));
  for (const auto& [name, images] : resolved) ids[name] = images.id;
  return ids;
}

}  // namespace panal::home
