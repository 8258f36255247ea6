#include "project/home/images.h"

#include <algorithm>

#include "compose/plan/convert.h"
#include "compose/print/print.h"
#include "project/home/build_context.h"

namespace panal::project {

static std::string find_earlier_image(const Candidate& candidate, const std::string& service) {
  const std::string reference = compose::service_image(candidate.project, service);
  if (const Container* run = candidate.home.find_last_run(service))
    return run->image == reference ? run->image_id : "";
  const HomeService* released = candidate.request.current.find(service);
  return released && released->image == reference ? released->image_id : "";
}

// Another builder has made the image, so a build would give another one even from the same sources.
static bool are_sources_older(const Candidate& candidate, const YamlNode& service, const Json& image) {
  const Disk& disk = candidate.machine.disk;
  const WallTime built = parse_rfc3339(string_at(image, {"Created"})).value_or(WallTime()) + 1s;
  std::set<std::string> skipped = {candidate.release.root + "/.git"};
  for (const std::string& path : candidate.home.list_mounted_paths())
    if (disk.target_status(path).is_directory()) skipped.insert(path);
  return std::ranges::none_of(list_build_paths(candidate.project, service), [&](const std::string& source) {
    const auto files =
        list_context_files(disk, source, disk.read_text(source + "/.dockerignore").value_or(""), skipped,
                           {10 * kMaxSentFiles, SIZE_MAX});
    const auto is_newer = [&](const std::string& path) { return disk.status(path).modified > built; };
    return !files || std::ranges::any_of(*files, is_newer) || candidate.files.changes(source);
  });
}

// A restore returns no build cache, so a build would give another image even from the same sources.
static bool is_restored_build(const Candidate& candidate, const std::string& name,
                              const std::string& image_id) {
  const Release& previous = *candidate.home.previous;
  if (std::ranges::count(candidate.home.ledger.restored_images, image_id) == 0 || !previous.find(name) ||
      previous.find(name)->image_id != image_id)
    return false;
  const Result<compose::Project> project = compose::load_recorded_project(previous.inputs);
  const YamlNode *before = project ? project->find_service(name) : nullptr,
                 *now = candidate.project.find_service(name);
  const auto is_same_field = [&](const char* key) {
    return compose::to_yaml(compose::field_or_empty(*before, key)) ==
           compose::to_yaml(compose::field_or_empty(*now, key));
  };
  if (!before || !is_same_field("build") || !is_same_field("platform")) return false;
  // Another context may be an image, which may have changed.
  const std::vector<std::string> sources = list_build_paths(candidate.project, *now);
  return !sources.empty() && !compose::find_path(*now, {"build", "additional_contexts"}) &&
         std::ranges::all_of(sources, [&](const std::string& source) {
           return candidate.files.has_same_sources(source, previous);
         });
}

// People keep a `build` section beside a published image without having its sources.
static bool is_built(const Candidate& candidate, const YamlNode& service) {
  const auto is_there = [&candidate](const std::string& source) { return candidate.files.has(source); };
  return service.find("build") &&
         (!service.find("image") ||
          std::ranges::all_of(list_build_paths(candidate.project, service), is_there));
}

static bool may_keep_image(const Candidate& candidate, const std::string& name, const std::string& earlier_id,
                           const Json& earlier) {
  const YamlNode& service = *candidate.project.find_service(name);
  if (candidate.request.pulls || earlier.is_null()) return false;
  if (is_built(candidate, service))
    return candidate.home.previous ? is_restored_build(candidate, name, earlier_id)
                                   : are_sources_older(candidate, service, earlier);
  const std::string policy = service.text_of("pull_policy");
  return policy.empty() || policy == "missing" || policy == "if_not_present";
}

Result<ImageRequest> choose_images(const Candidate& candidate, std::vector<std::string>& warnings) {
  const Engine& engine = candidate.machine.engine;
  ImageRequest out{.pulls = candidate.request.pulls, .is_dry_run = candidate.request.is_dry_run};
  for (const auto& [name, mark, service] : candidate.project.section("services").entries) {
    if (is_built(candidate, service)) out.built.insert(name);
    if (out.is_dry_run && out.built.contains(name))
      warnings.push_back("A dry run builds nothing. The service " + name +
                         " also restarts if the build changes its image.");
    if (candidate.places.is_in_swarm(name)) {
      if (out.built.contains(name) && !out.is_dry_run) out.in_swarm.push_back(name);
      continue;
    }
    out.services.push_back(name);
    const std::string reference = compose::service_image(candidate.project, name),
                      earlier_id = find_earlier_image(candidate, name);
    const Result<std::string> tagged = engine.find_image_id(reference);
    if (!tagged) return fail(wrap("the image " + reference + " of service " + name, tagged.error()));
    const std::string& tagged_id = *tagged;
    TRY(const Json earlier, earlier_id.empty() ? Json() : engine.inspect(Resource::kImage, earlier_id));
    if (may_keep_image(candidate, name, earlier_id, earlier)) {
      out.kept[name] = earlier_id;
      if (!tagged_id.empty() && tagged_id != earlier_id)
        warnings.push_back("service " + name + " keeps its image, although " + reference +
                           " now names another one: --pull would update it");
    } else if (out.pulls && !service.find("build") && !tagged_id.empty() && engine.is_local_only(tagged_id)) {
      out.kept[name] = tagged_id;
      warnings.push_back(reference + " has come from no registry, so service " + name +
                         " gets the node's image");
    } else if (out.is_dry_run) {
      out.kept[name] = out.built.contains(name) && !earlier.is_null() ? earlier_id : tagged_id;
    }
  }
  return out;
}

Result<ServiceImages> provide_images(const Candidate& candidate, const Store& store,
                                     const ImageRequest& request, std::map<std::string, std::string>& tags) {
  Engine& engine = candidate.machine.engine;
  if (!request.needs_registry()) return engine.provide_images(candidate.project, request);
  std::map<std::string, std::string> before;  // by reference
  for (const std::string& name : request.services)
    if (const std::string reference = compose::service_image(candidate.project, name);
        !request.kept.contains(name) && !reference.contains('@')) {
      TRY(before[reference], engine.find_image_id(reference));
    }
  // The swarm finds an image by its tag.
  for (const std::string& name : candidate.release.swarm_services)
    before.erase(compose::service_image(candidate.project, name));

  const std::string staging = store.name_staging_directory();
  const Result<compose::Project> staged = candidate.files.stage_builds(candidate.project, staging);
  Result<ServiceImages> images = staged ? engine.provide_images(*staged, request) : fail(staged.error());
  (void)candidate.machine.disk.remove_all(staging);  // A later deployment removes what remains.
  for (const auto& [reference, earlier] : before) {
    TRY(const std::string id, engine.find_image_id(reference));
    if (id == earlier || id.empty()) continue;
    tags[reference] = id;
    if (!earlier.empty()) TRYV(engine.tag(earlier, reference));
  }
  return images;
}

}  // namespace panal::project
