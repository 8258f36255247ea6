#include "cli/home/prepare.h"

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/path.h"
#include "cli/compose/operations/lifecycle.h"
#include "cli/compose/operations/local_files.h"
#include "cli/home/changes.h"
#include "cli/home/edit.h"
#include "cli/home/images.h"
#include "client/networks.h"
#include "client/volumes.h"
#include "compose/absent_resource.h"
#include "compose/deploy/parts.h"
#include "compose/plan/convert.h"
#include "compose/plan/selection.h"
#include "sys/tls/sha256_digest.h"

namespace panal::home {

namespace {

// `~` in a Compose file is the home directory of the project's owner.
std::string find_owner_home(const std::string& directory) {
  struct stat status = {};
  const passwd* owner = ::getpwuid(::stat(directory.c_str(), &status) == 0 ? status.st_uid : 0);
  return owner ? owner->pw_dir : "/root";
}

Result<> check_can_start(const YamlEntry& service, const compose::ServicePlace& place) {
  for (const YamlNode& mount : compose::field_or_empty(service.value, "volumes").items)
    if (std::error_code error; mount.text_of("type") == "bind" &&
                               std::filesystem::is_symlink(mount.text_of("source"), error) &&
                               !std::filesystem::exists(mount.text_of("source"), error))
      return fail(Code::kNotFound, "service " + service.key + " mounts " + mount.text_of("source") +
                                       ", which is a link to nothing");
  const YamlNode* replicas = compose::find_path(service.value, {"deploy", "replicas"});
  for (const YamlNode& port : compose::field_or_empty(service.value, "ports").items)
    if (replicas && compose::to_integer(*replicas) > 1 &&
        parse_int(port.text_of("published")).value_or(0) > 0)
      return fail(Code::kInvalid,
                  "the containers of service " + service.key + " cannot all publish port " +
                      port.text_of("published") + " on one node" +
                      (place.reason.empty() ? "" : ", where they stay because " + place.reason));
  return {};
}

class Preparer {
 public:
  Preparer(const compose::Context& ctx, const std::string& data_root, PrepareRequest request)
      : ctx_(ctx),
        request_(std::move(request)),
        store_(data_root, request_.project),
        projects_dir_(data_root + "/projects") {}

  Result<Preparation> run() && {
    if (request_.edit && !request_.edit->files.empty())
      request_.upload.emplace();  // It may need a directory.
    TRY(survey_, survey_home(ctx_, store_, projects_dir_, request_));
    if (request_.edit) TRYV(complete_edit(survey_, request_));
    if (!survey_.is_sender_at_home && !request_.upload) return Preparation{.needs_upload = true};
    if (is_own_directory()) survey_.claim = {survey_.directory, /*may_write=*/true};
    if (!survey_.is_sender_at_home)
      sent_.emplace(*request_.upload, survey_.directory, store_, survey_.ledger);
    const Result<> loaded = load();
    if (sent_ && !sent_->needed().empty()) return Preparation{.needed_files = sent_->needed()};
    TRYV(loaded);
    TRYV(place());

    const Candidate candidate{request_, survey_, project_, content_, out_.places, sent_ ? &*sent_ : nullptr};
    // A refusal may advise creating `.env` there.
    if (request_.is_followed && is_own_directory()) TRYV(make_dirs(survey_.directory, 0755));
    if (std::vector<std::string> missing = find_missing_variables(candidate);
        request_.edit && !missing.empty())
      return Preparation{.missing_variables = std::move(missing)};
    TRYV(check_candidate(ctx_, candidate));
    TRYV(check_home_services());
    TRY(std::vector<std::string> questions, find_questions(ctx_, candidate));
    for (std::string& question : questions) ask(std::move(question));
    if (request_.comes_from_url() && sent_) ask_about_edited_files();
    if (sent_) ask_about_exposed_files();
    if (request_.edit)
      for (std::string& question : find_edit_conflicts(survey_, *request_.edit)) ask(std::move(question));
    if (!out_.questions.empty() && !request_.is_dry_run) return Preparation{.questions = out_.questions};

    ImageIds images = find_kept_images(ctx_, candidate, out_.warnings);
    if (!request_.is_dry_run) {
      if (needs_registry(candidate, images) && !request_.credentials)
        return Preparation{.needs_credentials = true};
      TRY(images, build_and_pull(candidate, images));
    }
    make_release(images);
    describe_file_changes();
    TRYV(compare_containers(ctx_, candidate, out_));
    TRY(questions, find_adoption_questions(ctx_, candidate, out_.changes));
    for (std::string& question : questions) ask(std::move(question));
    if (!out_.questions.empty() && !request_.is_dry_run) return Preparation{.questions = out_.questions};
    if (!request_.is_dry_run && sent_) TRYV(sent_->store_contents());
    if (!request_.is_dry_run && (!out_.is_unchanged || request_.is_followed)) TRYV(store());
    return std::move(out_);
  }

 private:
  bool is_own_directory() const { return is_within(survey_.directory, projects_dir_); }

  void ask(std::string question) {
    if (!request_.accepts_all && std::ranges::count(request_.accepted, question) == 0)
      out_.questions.push_back(std::move(question));
  }

  // A restored node has no record of the files that Panal has written.
  void ask_about_edited_files() {
    for (const auto& [path, entry] : sent_->update().files)
      if (entry.saves_copy && (!request_.may_write || survey_.ledger.files.contains(path)) &&
          !store_.is_sent_version(path, entry.found))
        ask(path + " differs on the node, and is replaced. That version is kept as " +
            store_.name_saved_copy(path, entry.found) + ".");
  }

  // An existing file keeps its mode, because a container may depend on that.
  void ask_about_exposed_files() {
    for (const auto& [path, file] : sent_->replaced())
      if (std::error_code error;
          sent_->private_files().contains(path) && !is_within(path, store_.data_root()) &&
          std::filesystem::is_regular_file(std::filesystem::symlink_status(path, error)) &&
          !read_private_access(path))
        ask(path +
            " is private in your copy, but every user of the node can read the file that it replaces. "
            "To keep it private, first run \"chmod o-r\" on that file.");
  }

  std::string resolve(const std::string& relative) const {
    return clean_absolute_path(relative.starts_with('/') ? relative : survey_.directory + "/" + relative);
  }

  // A flag overrides the shell, and both override a stored variable.
  Variables make_environment() {
    Variables& stored = content_.stored_variables;
    if (survey_.previous) stored = survey_.previous->stored_variables;
    for (const std::string& name : request_.removed_variables) stored.erase(name);
    for (const auto& [name, value] : request_.set_variables) stored[name] = value;

    Variables environment = request_.set_variables;
    if ((survey_.is_sender_at_home || request_.edit) && request_.environment)
      environment.merge(Variables(*request_.environment));
    environment.merge(Variables(stored));
    if (survey_.previous && survey_.previous->inputs.environment.contains("HOME"))
      environment.emplace("HOME", survey_.previous->inputs.environment.at("HOME"));
    if (!environment.contains("HOME")) environment["HOME"] = find_owner_home(survey_.directory);
    environment["PWD"] = resolve(request_.working_dir);
    return environment;
  }

  Result<> load() {
    compose::ProjectInputs& inputs = content_.inputs;
    inputs = {.name = request_.project,
              .working_dir = resolve(request_.working_dir),
              .profiles = request_.profiles,
              .environment = make_environment()};
    for (const std::string& file : request_.files) inputs.files.push_back(resolve(file));
    for (const std::string& file : request_.env_files) inputs.env_files.push_back(resolve(file));
    if (survey_.is_sender_at_home && request_.environment)
      inputs.default_environment = request_.default_environment;
    else if (survey_.previous)
      inputs.default_environment = survey_.previous->inputs.default_environment;

    const Result<compose::Project> recorded =
        compose::record_project(inputs, [this](const std::string& path) {
          return sent_ ? sent_->read(path) : compose::read_project_file(path);
        });
    TRY(project_, recorded);
    if (project_.section("services").entries.empty()) return fail(Code::kInvalid, "no service selected");
    if (project_.dir != survey_.directory)
      return fail(Code::kNotFound, "the node has no Compose file in " + survey_.directory);
    out_.warnings = project_.warnings;
    content_.unset_variables.assign(project_.unset_variables.begin(), project_.unset_variables.end());
    content_.directory = survey_.directory;
    content_.is_in_data_root = is_own_directory();
    return sent_ ? select_sent_files() : Result<>{};
  }

  Result<> select_sent_files() {
    // A person's directory may lack the repository's layout, and have such a path all the same.
    const auto needs_repository = [this](const std::string& source) {
      return is_own_directory() ||
             (sent_->is_sent(source) && (request_.is_followed || !exists(resolve(source))));
    };
    TRYV(check_mounts_stay_in_root(content_.inputs, survey_.directory, sent_->root(), needs_repository));
    return sent_->select(project_, out_.warnings);
  }

  const std::map<std::string, DiskFile>& replaced_files() const {
    static const std::map<std::string, DiskFile> kNone;
    return sent_ ? sent_->replaced() : kNone;
  }

  Result<> place() {
    content_.root = sent_ ? sent_->root() : survey_.find_root();
    content_.manifest = sent_ ? sha256_hex(sent_->encode_manifest()) : survey_.ledger.manifest;
    compose::MachineFacts machine = read_machine_facts(ctx_);
    std::set<std::string> private_files = sent_ ? sent_->private_files() : std::set<std::string>();
    for (const auto& [path, access] : survey_.ledger.private_files) private_files.insert(path);
    machine.read_small_files = [&](const std::string& path) {
      return read_small_files(content_.root, path, replaced_files(), private_files);
    };
    machine.serves_traefik_labels = request_.serves_traefik_labels;
    TRY(out_.places, compose::place_services(project_, compose::ProjectForm::kWithHome, machine));
    for (const auto& [name, place] : out_.places.services) {
      if (!place.is_in_swarm) continue;
      content_.swarm_services.push_back(name);
      for (const std::string_view section : {"secrets", "configs"})
        for (const YamlNode& reference : compose::field_or_empty(*project_.find_service(name), section).items)
          if (const YamlNode* file =
                  compose::find_path(project_.section(section), {reference.text_of("source"), "file"}))
            TRYV(add_swarm_file(file->text));
    }
    return {};
  }

  Result<> add_swarm_file(const std::string& path) {
    const auto replaced = replaced_files().find(clean_absolute_path(path));
    TRY(const std::string content,
        replaced != replaced_files().end() ? replaced->second.content : compose::read_project_file(path));
    out_.swarm_files[path] = base64_encode(content);
    return {};
  }

  void warn_about_absent_files(const YamlEntry& service) {
    for (const YamlNode& mount : compose::field_or_empty(service.value, "volumes").items) {
      const std::string source = clean_absolute_path(mount.text_of("source"));
      const auto is_below = [&source](const auto& file) { return is_within(file.first, source); };
      if (mount.text_of("type") == "bind" && compose::is_enabled(mount, "read_only") &&
          is_within(source, content_.root) && !exists(source) &&
          std::ranges::none_of(replaced_files(), is_below))
        out_.warnings.push_back("service " + service.key + " mounts " + source +
                                ", which the node does not have" +
                                (sent_ && request_.upload->is_git ? " and Git does not track" : ""));
    }
  }

  // Fails for what is known to fail the deployment, before anything is built or stopped.
  Result<> check_home_services() {
    std::vector<std::string> names;
    for (const YamlEntry& service : project_.section("services").entries) {
      if (out_.places.is_in_swarm(service.key)) continue;
      names.push_back(service.key);
      TRYV(compose::check_supported_fields(service.value, service.key));
      TRYV(compose::check_startable(project_, service.key));
      TRYV(check_can_start(service, out_.places.services.at(service.key)));
      warn_about_absent_files(service);
      for (const std::string& key : compose::volume_keys_of(service.value))
        if (const YamlNode& volume = compose::field_or_empty(project_.section("volumes"), key);
            compose::is_enabled(volume, "external") && !ctx_.client.volumes().inspect(volume.text_of("name")))
          return fail(Code::kNotFound, compose::kAbsentResource,
                      "external volume \"" + volume.text_of("name") + "\" not found");
    }
    for (const YamlEntry& network : project_.section("networks").entries)
      if (const std::string name = network.value.text_of("name");
          compose::is_enabled(network.value, "external") && !ctx_.client.networks().inspect(name))
        out_.missing_networks.push_back(name);
    return compose::check_container_names(project_.section("services"), names);
  }

  Result<ImageIds> build_and_pull(const Candidate& candidate, const ImageIds& kept) {
    if (!sent_ || !needs_registry(candidate, kept)) return provide_images(ctx_, candidate, project_, kept);
    TRY(const std::string staging, store_.make_staging_directory());
    const Result<compose::Project> staged = sent_->stage_builds(project_, staging);
    Result<ImageIds> images = staged ? provide_images(ctx_, candidate, *staged, kept) : fail(staged.error());
    (void)remove_tree(staging);  // A later deployment removes what remains.
    return images;
  }

  // A deployment at home writes no file, so the versions that Panal has written still count.
  std::string describe_written_files(const std::vector<std::string>& mounted) const {
    if (sent_) return sent_->describe(mounted);
    std::string text;
    for (const std::string& source : mounted)
      for (const auto& [path, record] : survey_.ledger.files)
        if (is_within(path, source) && is_within(source, content_.root) && !record.version.empty())
          text += path + record.version;
    return text;
  }

  void make_release(const ImageIds& images) {
    const std::set<std::string> in_swarm(content_.swarm_services.begin(), content_.swarm_services.end());
    for (const auto& [name, image_id] : images) {
      if (in_swarm.contains(name)) {
        out_.built_images[name] = image_id;
        continue;
      }
      const std::string extra =
          describe_written_files(compose::list_mounted_paths(project_, *project_.find_service(name))) +
          encode_json(compose::find_overlay_aliases(project_, in_swarm, name));
      out_.release.services.push_back(
          compose::describe_home_service(project_, name, image_id, extra, sha256_hex));
    }

    compose::ReleaseOrigin origin{.copy = read_host_name() + ":" + survey_.directory};
    for (const std::string& path : project_.files)
      origin.time = std::max(origin.time, read_modification_time(path));
    if (sent_) {
      origin = request_.upload->origin;
      origin.is_sent = true;
      origin.seeds = sha256_hex(sent_->encode_seeds());
    }
    origin.commit = request_.commit;
    origin.manifest = content_.manifest;
    out_.release.content = encode_json(content_);
    out_.release.origin = encode_json(origin);
  }

  void describe_file_changes() {
    if (!sent_) return;
    out_.kept_files = sent_->kept();
    for (const auto& [path, entry] : sent_->update().files) {
      if (entry.is_changed())
        out_.file_changes.push_back((entry.on_disk.empty() ? "delete " : "write ") + path);
      if (entry.saves_copy && !survey_.ledger.files.empty())
        out_.warnings.push_back(path + (survey_.ledger.files.contains(path) ? " was changed" : " exists") +
                                " on the node; the deployment keeps that version as " +
                                store_.name_saved_copy(path, entry.found));
      else if (entry.saves_copy)
        out_.file_changes.back() +=
            " (the node's version is kept as " + store_.name_saved_copy(path, entry.found) + ")";
    }
  }

  Result<> store() {
    const bool is_approved = (survey_.claim.may_write && survey_.claim.directory == survey_.directory) ||
                             !replaced_files().empty() || request_.is_followed;
    TRYV(store_.write_claim({survey_.directory, is_approved}));
    std::vector<std::string> origins = request_.kept_origins, manifests;
    origins.push_back(out_.release.origin);
    for (const std::string& text : origins)
      if (const auto origin = decode_json<compose::ReleaseOrigin>(text))
        manifests.insert(manifests.end(), {origin->manifest, origin->seeds});
    store_.remove_unused_content(manifests, survey_.ledger);
    return {};
  }

  const compose::Context& ctx_;
  PrepareRequest request_;
  const ProjectStore store_;
  const std::string projects_dir_;
  HomeSurvey survey_;
  std::optional<SentFiles> sent_;
  compose::Project project_;
  compose::ReleaseContent content_;
  Preparation out_;
};

}  // namespace

compose::MachineFacts read_machine_facts(const compose::Context& ctx) {
  return {.is_local_network =
              [&ctx](const std::string& name) {
                const auto network = ctx.client.networks().inspect(name);
                return network && network->scope != "swarm";
              },
          .is_cluster_volume =
              [&ctx](const std::string& name) {
                const auto volume = ctx.client.volumes().inspect(name);
                return volume && volume->driver == "panal";
              },
          .read_small_files = nullptr};
}

Result<Preparation> prepare_project(const compose::Context& ctx, const std::string& data_root,
                                    PrepareRequest request) {
  return Preparer(ctx, data_root, std::move(request)).run();
}

}  // namespace panal::home
