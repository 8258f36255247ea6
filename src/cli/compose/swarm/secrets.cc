#include "cli/compose/swarm/secrets.h"

#include <algorithm>

#include "client/swarm.h"
#include "compose/plan/convert.h"
#include "model/cluster.h"

namespace panal::compose {

namespace {

using IdsByName = std::map<std::string, std::string>;

// Deploys the `secrets` or the `configs` section, which differ only in their name and their API.
class SecretSection {
 public:
  SecretSection(client::SecretApi api, std::string kind, const Project& project, const DeployOptions& options)
      : api_(std::move(api)),
        kind_(std::move(kind)),
        section_(kind_ + "s"),
        project_(project),
        options_(options) {}

  Result<IdsByName> deploy() const {
    IdsByName ids;
    if (project_.section(section_).entries.empty()) return ids;
    TRY(const std::vector<client::SecretInfo> existing, api_.list());
    for (const YamlEntry& entry : project_.section(section_).entries) {
      const std::string name = entry.value.text_of("name");
      const auto current = std::ranges::find(existing, name, &client::SecretInfo::name);
      const auto id = ensure(entry, current == existing.end() ? nullptr : &*current);
      if (id)
        ids[name] = *id;
      else if (is_mounted(entry.key))
        return fail(id.error());
      else
        options_.warn("Skipping " + section_ + "." + entry.key +
                      ", which no service mounts: " + id.error().message);
    }
    if (existing.empty()) return ids;

    // New content gets a new ID, and the old ID now refers to the previous version.
    TRY(const std::vector<client::SecretInfo> updated, api_.list());
    for (const client::SecretInfo& object : updated)
      if (const auto id = ids.find(object.name); id != ids.end()) id->second = object.id;
    return ids;
  }

 private:
  // Creates or updates one secret or config, or only checks that an external one exists. After an update, the
  // returned ID is still the one from before it.
  Result<std::string> ensure(const YamlEntry& entry, const client::SecretInfo* current) const {
    const std::string name = entry.value.text_of("name");
    if (is_enabled(entry.value, "external")) {
      if (current) return current->id;
      return fail(Code::kNotFound,
                  kind_ + " \"" + name + "\" is declared as external, but could not be found");
    }
    TRY(const std::string content, read_content(entry));
    const JsonObject spec = make_stack_file_request(project_, project_.name, section_, entry.key, content);
    if (!current) {
      TRY(std::string id, api_.create(spec));
      options_.report("Creating " + kind_ + " " + name);
      return id;
    }
    const auto updated = update(*current, spec);
    if (updated) return current->id;
    return fail(updated.error().code,
                name + ": " + updated.error().message +
                    "; to deploy different content, give it a new name in the Compose file");
  }

  // The daemon rejects new content without the label `panal.versions`. It never returns a secret's content,
  // so only that rejection shows a change. An object of this stack then gets the label, and keeps it for
  // rollbacks. Any other object may have users that do not expect a change.
  Result<> update(const client::SecretInfo& current, JsonObject spec) const {
    const auto stack = current.labels.find(kStackLabel);
    if (stack == current.labels.end() || stack->second != project_.name) return api_.update(current, spec);
    JsonObject& labels = spec["Labels"].as_object();
    if (const auto versions = current.labels.find(kVersionsLabel); versions != current.labels.end())
      labels.emplace(kVersionsLabel, versions->second);
    Result<> updated = api_.update(current, spec);
    if (updated || updated.error().code != Code::kInvalid || labels.contains(kVersionsLabel)) return updated;
    labels[kVersionsLabel] = "5";
    TRYV(api_.update(current, spec));
    options_.report("Updating " + kind_ + " " + current.name);
    return {};
  }

  Result<std::string> read_content(const YamlEntry& entry) const {
    if (const YamlNode* file = entry.value.find("file")) return options_.read(file->text);
    const YamlNode* variable = entry.value.find("environment");
    if (!variable) return entry.value.text_of("content");
    const auto value = project_.variables.find(variable->text);
    if (value != project_.variables.end()) return value->second;
    return fail(Code::kInvalid,
                section_ + "." + entry.key + ": environment variable " + variable->text + " is not set");
  }

  bool is_mounted(const std::string& key) const {
    const auto refers_to_key = [&](const YamlNode& reference) { return reference.text_of("source") == key; };
    return std::ranges::any_of(project_.section("services").entries, [&](const YamlEntry& service) {
      const YamlNode* references = service.value.find(section_);
      return references && std::ranges::any_of(references->items, refers_to_key);
    });
  }

  const client::SecretApi api_;
  const std::string kind_;  // "secret" or "config"
  const std::string section_;
  const Project& project_;
  const DeployOptions& options_;
};

}  // namespace

Result<StackIds> ensure_secrets_and_configs(const Context& ctx, const Project& project,
                                            const DeployOptions& options) {
  StackIds ids;
  TRY(ids.secrets, SecretSection(ctx.client.secrets(), "secret", project, options).deploy());
  TRY(ids.configs, SecretSection(ctx.client.configs(), "config", project, options).deploy());
  return ids;
}

}  // namespace panal::compose
