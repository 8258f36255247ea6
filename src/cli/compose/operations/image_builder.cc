#include "cli/compose/operations/image_builder.h"

#include "cli/compose/containers.h"
#include "cli/compose/operations/subprocess.h"
#include "compose/plan/convert.h"
#include "compose/plan/labels.h"

namespace panal::compose {
namespace {

using Words = std::vector<std::string>;

constexpr std::string_view kService = "service:";  // begins a context that another service's image is

void add(Words& words, const std::string& flag, const std::string& value) {
  words.insert(words.end(), {flag, value});
}

void add_secrets(Words& words, const YamlNode& build, const Project& project) {
  const YamlNode* secrets = build.find("secrets");
  if (!secrets) return;
  for (const YamlNode& use : secrets->items) {
    const YamlNode* secret = project.section("secrets").find(use.text_of("source"));
    if (!secret) continue;
    const std::string target = use.find("target") ? use.text_of("target") : use.text_of("source");
    const std::string from =
        secret->find("file") ? ",src=" + secret->text_of("file") : ",env=" + secret->text_of("environment");
    add(words, "--secret", "id=" + target + from);
  }
}

void add_limits(Words& words, const YamlNode& build) {
  const YamlNode* limits = build.find("ulimits");
  if (!limits) return;
  for (const Json& limit : ulimits(*limits)) {
    const std::string soft = std::to_string(limit.at("Soft").to_number<int64_t>());
    add(words, "--ulimit",
        str(limit.at("Name")) + "=" + soft + ":" + std::to_string(limit.at("Hard").to_number<int64_t>()));
  }
}

void add_flags(Words& words, const YamlNode& build) {
  const auto one = [&](std::string_view field, const std::string& flag) {
    if (const std::string text = build.text_of(field); !text.empty()) add(words, flag, text);
  };
  const auto many = [&](std::string_view field, const std::string& flag) {
    const YamlNode* all = build.find(field);
    if (!all) return;
    for (const YamlNode& item : all->items) add(words, flag, item.text);
    for (const YamlEntry& entry : all->entries) add(words, flag, entry.key + "=" + entry.value.text);
  };
  one("target", "--target");
  one("network", "--network");
  one("shm_size", "--shm-size");
  one("provenance", "--provenance");
  one("sbom", "--sbom");
  many("args", "--build-arg");
  many("labels", "--label");
  many("cache_from", "--cache-from");
  many("cache_to", "--cache-to");
  many("extra_hosts", "--add-host");
  many("tags", "--tag");
  many("platforms", "--platform");
  many("ssh", "--ssh");
  many("entitlements", "--allow");
  if (is_on(build, "privileged")) add(words, "--allow", "security.insecure");
  if (is_on(build, "no_cache")) words.emplace_back("--no-cache");
  if (is_on(build, "pull")) words.emplace_back("--pull");
}

}  // namespace

Result<> ImageBuilds::add_contexts(const std::string& service, const YamlNode& build, Words& words) {
  const YamlNode* all = build.find("additional_contexts");
  if (!all) return {};
  for (const YamlEntry& entry : all->entries) {
    std::string place = entry.value.text;
    if (place.starts_with(kService)) {
      const std::string other = place.substr(kService.size());
      const YamlNode* there = project_.section("services").find(other);
      if (!there)
        return fail(Code::kNotFound,
                    "services." + service + ".build.additional_contexts: no such service: " + other);
      if (there->find("build")) TRYV(this->build(other));
      place = "docker-image://" + image_of(project_, other);
    }
    add(words, "--build-context", entry.key + "=" + place);
  }
  return {};
}

Result<> ImageBuilds::build(const std::string& service) {
  if (!begun_.insert(service).second) return {};
  const YamlNode& build = *project_.section("services").find(service)->find("build");
  const std::string image = image_of(project_, service);
  if (const std::string way = build.text_of("isolation"); !way.empty() && way != "default")
    return fail(Code::kUnsupported,
                "services." + service + ".build.isolation: only \"default\" is supported on Linux");
  Words words = {"build", "--tag", image};
  add(words, "--label", label::kProject + "=" + project_.name);
  add(words, "--label", label::kService + "=" + service);
  add(words, "--label", label::kVersion + "=" + label::kHashedAs);
  add_flags(words, build);
  add_limits(words, build);
  add_secrets(words, build, project_);
  TRYV(add_contexts(service, build, words));
  words.insert(words.end(), flags_.begin(), flags_.end());

  const std::string context = build.text_of("context");
  const YamlNode* text = build.find("dockerfile_inline");
  std::string file = text ? "-" : build.text_of("dockerfile");
  if (!text && context.starts_with('/') && !file.starts_with('/')) file = context + "/" + file;
  add(words, "--file", file);
  words.push_back(context);
  if (manners().rehearses) {
    tell("Image", image, "Built");
    return {};
  }
  TRY(const int code, run_program(call_, words, text ? &text->text : nullptr));
  if (code) return fail(Code::kInternal, "failed to build the image of service \"" + service + "\"");
  return {};
}

}  // namespace panal::compose
