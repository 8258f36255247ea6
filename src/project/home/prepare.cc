#include "project/home/prepare.h"

#include <algorithm>

#include "base/path.h"
#include "compose/plan/convert.h"
#include "project/home/directory.h"
#include "project/home/edit.h"
#include "project/home/images.h"
#include "project/home/proposal.h"
#include "project/model/clients.h"
#include "project/plan/data_return.h"

namespace panal::project {

namespace {

class Resolver {
 public:
  Resolver(const Machine& machine, const Store& store, HomeState& home, PrepareRequest& request)
      : machine_(machine),
        store_(store),
        home_(home),
        request_(request),
        source_(request.source),
        release_(goal_.release) {}

  Result<Preparation> run() && {
    TRY(DirectoryChoice directory, choose_directory(machine_, store_, home_, request_));
    if (!directory.is_source && !source_.tree) return Preparation{.needs_upload = true};
    if (directory.is_source && source_.tree && !source_.tree->bases) source_.tree.reset();
    out_.consequences = std::move(directory.consequences);
    release_.directory = directory.path;
    release_.is_in_data_root = is_in_data_root(machine_, directory.path);
    files_.emplace(machine_, store_, home_, directory.path, source_.tree ? &*source_.tree : nullptr);
    release_.root = files_->root();
    const Result<> loaded = load(directory.is_source);
    if (!files_->needed().empty()) return Preparation{.needed_files = files_->needed()};
    TRYV(loaded);

    const Candidate candidate{machine_, request_, home_, project_, release_, out_.places, *files_};
    if (auto missing = find_missing_variables(candidate, nullptr); !missing.empty())
      return ask_for(std::move(missing));
    TRYV(check_candidate(candidate, out_));
    TRY(ImageRequest wanted, choose_images(candidate, out_.warnings));
    // The request for credentials has a preview, so that a person can respond before a long build.
    if (wanted.needs_registry() && !request_.credentials) {
      std::vector<std::string> repeated;
      request_.is_dry_run = out_.needs_credentials = true;
      TRY(wanted, choose_images(candidate, repeated));
    }
    if (!request_.is_dry_run) TRYV(files_->store_contents());
    if (!files_->needed().empty()) return Preparation{.needed_files = files_->needed()};
    TRY(const ServiceImages images, provide_images(candidate, store_, wanted, goal_.intent.tags));
    // The containers may have changed during a build or a pull.
    if (wanted.needs_registry()) {
      TRY(home_, survey_home(machine_, store_, request_.current, request_.is_move, source_.directory));
    }
    TRYV(make_release(images));
    return propose(candidate);
  }

 private:
  // The advice is to create `.env` in the directory.
  Result<Preparation> ask_for(std::vector<std::string> variables) const {
    if (release_.is_in_data_root && !request_.is_dry_run)
      TRYV(machine_.disk.make_directory(release_.directory, 0755));
    return Preparation{.missing_variables = std::move(variables), .directory = release_.directory};
  }

  std::string locate(const std::string& relative) const {
    return clean_absolute_path(relative.starts_with('/') ? relative : release_.directory + "/" + relative);
  }

  // `~` is the home of the person who has set the project up. Returns an empty string if that is unknown.
  std::string find_home(const Variables& shell) const {
    const Disk& disk = machine_.disk;
    if (home_.previous && home_.previous->inputs.environment.contains("HOME"))
      return home_.previous->inputs.environment.at("HOME");
    if (shell.contains("HOME")) return shell.at("HOME");
    if (const FileStatus status = disk.target_status(release_.directory);
        status.exists() && !release_.is_in_data_root)
      return disk.find_home(status.uid);
    return source_.home.starts_with('/') && disk.exists(source_.home) ? source_.home : "";
  }

  // A flag overrides the shell, and both override a stored variable.
  Variables make_environment(Variables shell) {
    Variables& stored = release_.stored_variables;
    if (home_.previous) stored = home_.previous->stored_variables;
    for (const std::string& name : source_.removed_variables) stored.erase(name);
    for (const auto& [name, value] : source_.set_variables) stored[name] = value;

    const std::string home = find_home(shell);
    shell.erase("HOME");
    Variables environment = source_.set_variables;
    environment.merge(shell);
    environment.merge(Variables(stored));
    if (!home.empty()) environment.emplace("HOME", home);
    environment["PWD"] = locate(source_.working_dir);
    return environment;
  }

  Result<> load(bool is_in_place) {
    const bool has_shell = is_in_place && source_.environment;
    compose::ProjectInputs& inputs = release_.inputs;
    inputs = {.name = request_.project,
              .working_dir = locate(source_.working_dir),
              .profiles = source_.profiles,
              .environment = make_environment(has_shell ? *source_.environment : Variables())};
    for (const std::string& file : source_.files) inputs.files.push_back(locate(file));
    for (const std::string& file : source_.env_files) inputs.env_files.push_back(locate(file));
    if (has_shell)
      inputs.default_environment = source_.default_environment;
    else if (home_.previous)
      inputs.default_environment = home_.previous->inputs.default_environment;

    TRY(project_, compose::record_project(inputs, std::bind_front(&SourceFiles::read, &*files_)));
    if (project_.section("services").entries.empty()) return fail(Code::kInvalid, "no service selected");
    if (project_.dir != release_.directory)
      return fail(Code::kNotFound, "the node has no Compose file in " + release_.directory);
    out_.warnings = project_.warnings;
    release_.unset_variables.assign(project_.unset_variables.begin(), project_.unset_variables.end());
    TRYV(files_->select(project_, out_.warnings));
    return place();
  }

  Result<> place() {
    compose::MachineFacts facts = read_machine_facts(machine_.engine);
    facts.read_small_files = std::bind_front(&SourceFiles::read_small, &*files_);
    const auto has_placement = [](const YamlEntry& service) {
      return compose::find_path(service.value, {"deploy", "placement"});
    };
    if (std::ranges::any_of(project_.section("services").entries, has_placement))
      facts.node_attributes = machine_.engine.describe_node();
    facts.serves_traefik_labels = request_.serves_traefik_labels;
    TRY(out_.places, compose::place_services(project_, compose::ProjectForm::kWithHome, facts));
    for (const auto& [name, place] : out_.places.services) {
      if (!place.is_in_swarm) continue;
      release_.swarm_services.push_back(name);
      for (const std::string_view section : {"secrets", "configs"})
        for (const YamlNode& reference : compose::field_or_empty(*project_.find_service(name), section).items)
          if (const YamlNode* file =
                  compose::find_path(project_.section(section), {reference.text_of("source"), "file"})) {
            TRY(const std::string content, files_->read_mounted(file->text));
            out_.swarm_files[file->text] = base64_encode(content);
          }
    }
    return {};
  }

  // A database's image declares a volume.
  bool has_storage(const std::string& name) const {
    const HomeService& service = *out_.release.find(name);
    return service.has_writable_mount || is_database_image(service.image);
  }

  Result<> make_release(const ServiceImages& images) {
    release_.files = files_->files();
    TRY(release_.manifest,
        request_.is_dry_run ? digest_manifest(release_.files) : store_.add_manifest(release_.files));
    release_.is_resolved = true;
    release_.waives_checkpoints =
        !source_.takes_checkpoints.value_or(!home_.previous || !home_.previous->waives_checkpoints);
    TRYV(resolve_services(project_, images, release_));
    for (const std::string& name : release_.swarm_services)
      if (images.contains(name)) out_.built_images[name] = images.at(name).id;
    for (const ResolvedService& service : release_.services) {
      std::string versions;
      for (const std::string& source : list_mounted_paths(project_, *project_.find_service(service.name)))
        for (const std::string& path :
             list_below(release_.files, is_within(source, release_.root) ? source : "-"))
          versions += path + release_.files.at(path).version;
      out_.release.services.push_back(describe_home_service(project_, service, versions));
    }
    std::ranges::sort(out_.release.services, {}, &HomeService::name);
    const auto named = find_named_services(release_);
    for (HomeService& service : out_.release.services)
      for (const std::string& other : named.at(service.name))
        if (has_storage(other)) service.uses.push_back(other);

    ReleaseOrigin origin{.copy = machine_.hostname + ":" + release_.directory};
    for (const std::string& path : project_.files)
      origin.time = std::max(origin.time, machine_.disk.target_status(path).modified.time_since_epoch() / 1s);
    if (source_.tree) origin = source_.tree->origin;
    origin.commit = source_.commit;
    origin.manifest = release_.manifest;
    for (const HomeService& service : out_.release.services) origin.images.push_back(service.image_id);
    out_.release.content = encode_json(release_);
    out_.release.origin = encode_json(origin);
    return {};
  }

  // Another Compose file may use the same project name.
  void find_obsolete_services() {
    const PathMove move(home_.directory, home_.directory, release_.directory);
    const auto is_loaded = [&](const std::string& path) {
      return std::ranges::count(project_.files, path) + std::ranges::count(project_.files, move(path)) > 0;
    };
    for (const auto& [name, containers] : home_.containers) {
      const std::vector<std::string>& files = containers.front().compose_files;
      const bool is_own = request_.current.find(name) || project_.find_service(name) ||
                          (!project_.defines_service(name) && std::ranges::any_of(files, is_loaded));
      if (is_own && !release_.find(name))
        goal_.obsolete.push_back(name);
      else if (!is_own && !project_.defines_service(name))
        out_.warnings.push_back("the container " + containers.front().name +
                                " comes from another Compose file, and is left alone");
    }
    for (const HomeService& service : request_.current.services)
      if (!release_.find(service.name) && !home_.containers.contains(service.name))
        goal_.obsolete.push_back(service.name);
  }

  Result<Preparation> propose(const Candidate& candidate) {
    goal_.intent.named = files_->named();
    goal_.intent.seeds = files_->seeds();
    goal_.intent.skips_checkpoint = request_.skips_checkpoint;
    goal_.takes_checkpoints = !request_.skips_checkpoint && !release_.waives_checkpoints;
    find_obsolete_services();
    // The projects of a repository share its URL, and a name on the command line asks for another project.
    const bool names_project = source_.tree && !source_.directory_id.empty() && !source_.has_name;
    if (!home_.previous && home_.containers.empty())
      TRYV(find_predecessor(machine_, store_, release_, names_project ? source_.tree->origin.copy : "",
                            home_));
    TRY(Plan plan, make_plan(machine_, store_, home_, goal_));
    if (auto missing = find_missing_variables(candidate, &plan); !missing.empty())
      return ask_for(std::move(missing));
    // A user who passes -p in the directory of another project has asked for a second copy.
    const auto is_beside = [this](const auto& entry) { return entry.second.directory == release_.directory; };
    for (Consequence& consequence : plan.consequences)
      if (source_.has_name && consequence.abandons_data() &&
          std::ranges::any_of(home_.predecessor_runs, is_beside))
        consequence.kind = ConsequenceKind::kChangesData;
    TRY(const std::vector<Consequence> others, find_consequences(candidate, plan));
    out_.consequences.insert(out_.consequences.end(), others.begin(), others.end());
    TRYV(describe_plan(home_, goal_, plan, request_.consent, out_));
    TRYV(find_present(machine_, store_, home_, goal_, plan, request_, out_));

    const bool has_steps =
        !out_.changes.empty() || !out_.file_changes.empty() || !plan.tags.empty() || out_.present;
    const bool is_current = !request_.is_move && request_.current.content == out_.release.content &&
                            request_.current.services == out_.release.services;
    out_.is_unchanged =
        is_current && !has_steps && out_.consequences.empty() && is_settled(machine_, home_, request_);
    TRYV(leave_intent(store_, HomeAction::kDeploy, request_, out_, std::move(goal_.intent)));
    return std::move(out_);
  }

  const Machine& machine_;
  const Store& store_;
  HomeState& home_;
  PrepareRequest& request_;
  Source& source_;
  Goal goal_;
  Release& release_;
  std::optional<SourceFiles> files_;
  compose::Project project_;
  Preparation out_;
};

Result<Preparation> prepare_rollback(const Machine& machine, const Store& store, const HomeState& home,
                                     const PrepareRequest& request) {
  // It may have been renamed, and a rollback would start a second one in its place.
  if (!is_in_data_root(machine, home.directory) && is_directory_gone(machine.disk, home))
    return fail(Code::kConflict,
                "the project runs from " + home.directory +
                    ", which is gone: run \"panal deploy\" where its files are now, and then roll back");
  Goal goal{.stopped = list_stopped_services(*request.target)};
  goal.goes_back = true;
  TRY(goal.release, read_earlier_release(store, home, *request.target));
  for (const HomeService& service : request.current.services)
    if (!request.target->find(service.name)) goal.obsolete.push_back(service.name);
  TRY(const auto data_sets, choose_data_sets(machine, store, home, goal.release));
  if (request.returns_data && !data_sets)
    return fail(Code::kNotFound,
                "the node has no data on which the images of that revision have run: see \"panal stack data "
                "ls\", or roll back without --data");
  if (request.returns_data) goal.intent.data_sets = *data_sets;
  TRY(const Plan plan, make_plan(machine, store, home, goal));
  for (const ResolvedService& service : goal.release.services)
    TRYV(check_has_image(machine.engine, service, *request.target));
  for (const DataSet& set : plan.returning)
    if (has_working_clients(set, home, machine.now())) goal.intent.working_sets.push_back(set.id);
  Preparation out{.release = *request.target, .can_return_data = data_sets.has_value()};
  TRYV(describe_plan(home, goal, plan, request.consent, out));
  TRYV(leave_intent(store, HomeAction::kRestore, request, out, std::move(goal.intent)));
  return out;
}

}  // namespace

compose::MachineFacts read_machine_facts(const Engine& engine) {
  const auto read = [&engine](Resource kind, const std::string& name, const char* key) {
    return string_at(engine.inspect(kind, name).value_or(nullptr), {key});
  };
  return {.is_local_network =
              [read](const std::string& name) { return read(Resource::kNetwork, name, "Scope") == "local"; },
          .is_cluster_volume =
              [read](const std::string& name) { return read(Resource::kVolume, name, "Driver") == "panal"; },
          .read_small_files = nullptr};
}

Result<Preparation> prepare_project(const Machine& machine, PrepareRequest request) {
  const Store store(machine, request.project);
  TRY(const Fd pin, request.is_dry_run ? Fd() : store.pin_content());
  TRY(HomeState home,
      survey_home(machine, store, request.current, request.is_move, request.source.directory));
  if (request.target) return prepare_rollback(machine, store, home, request);
  if (request.source.edit) TRYV(apply_edit(machine, store, home, request));
  return Resolver(machine, store, home, request).run();
}

}  // namespace panal::project
