#include "container/devices/cdi.h"

#include <algorithm>
#include <set>

#include "base/json.h"
#include "base/path.h"
#include "base/text.h"
#include "base/yaml.h"

namespace panal {
namespace {

struct Edits {
  OciEdits edits;
  std::optional<Json> net_devices, intel_rdt;
};
struct CdiDevice {
  std::string name;
  std::map<std::string, std::string> annotations;
  Edits edits;
};
struct SpecFile {
  std::string version, kind;
  std::map<std::string, std::string> annotations;
  std::vector<CdiDevice> devices;
  Edits edits;
};

// Every field is also written, because find_unknown_field() compares the input with its round trip.
template <class A>
void fields(A& a, Edits& e) {
  a("env", e.edits.env);
  a("deviceNodes", e.edits.nodes);
  a("mounts", e.edits.mounts);
  a("hooks", e.edits.hooks);
  a("additionalGids", e.edits.gids);
  a("netDevices", e.net_devices);
  a("intelRdt", e.intel_rdt);
}
template <class A>
void fields(A& a, CdiDevice& d) {
  a("name", d.name);
  a("annotations", d.annotations);
  a("containerEdits", d.edits);
}
template <class A>
void fields(A& a, SpecFile& f) {
  a("cdiVersion", f.version);
  a("kind", f.kind);
  a("annotations", f.annotations);
  a("devices", f.devices);
  a("containerEdits", f.edits);
}

}  // namespace

template <class A>
void fields(A& a, CdiNode& n) {
  a("path", n.path);
  a("hostPath", n.host_path);
  a("type", n.type);
  a("major", n.major);
  a("minor", n.minor);
  a("permissions", n.permissions);
  a("fileMode", n.mode);
  a("uid", n.uid);
  a("gid", n.gid);
}
template <class A>
void fields(A& a, OciMount& m) {
  a("hostPath", m.source);
  a("containerPath", m.target);
  a("type", m.type);
  a("options", m.options);
}
template <class A>
void fields(A& a, OciHook& h) {
  a("hookName", h.stage);
  a("path", h.path);
  a("args", h.args);
  a("env", h.env);
  a("timeout", h.timeout_seconds);
}

namespace {

std::unexpected<Error> invalid(const std::string& reason) { return fail(Code::kInvalid, reason); }

// Returns a key of `input` that `known_fields` lacks, or an empty string.
std::string find_unknown_field(const Json& input, const Json& known_fields) {
  std::string found;
  if (input.is_object() && known_fields.is_object())
    for (const auto& [key, value] : input.get_object()) {
      const Json* known = known_fields.get_object().if_contains(key);
      found = known ? find_unknown_field(value, *known) : std::string(key);
      if (!found.empty()) return found;
    }
  else if (input.is_array() && known_fields.is_array())
    for (size_t i = 0;
         i < std::min(input.get_array().size(), known_fields.get_array().size()) && found.empty(); ++i)
      found = find_unknown_field(input.get_array()[i], known_fields.get_array()[i]);
  return found;
}

bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }
bool is_digit(char c) { return c >= '0' && c <= '9'; }

// A name consists of letters, digits and `punctuation`, and neither begins nor ends with punctuation.
bool is_valid_cdi_name(std::string_view name, std::string_view punctuation, bool allow_leading_digit) {
  if (name.empty() || name.size() > 253 ||
      !(is_letter(name[0]) || (allow_leading_digit && is_digit(name[0]))))
    return false;
  if (!is_letter(name.back()) && !is_digit(name.back())) return false;
  return std::ranges::all_of(name,
                             [&](char c) { return is_letter(c) || is_digit(c) || punctuation.contains(c); });
}

Result<> check_env(const std::vector<std::string>& env) {
  for (const auto& e : env)
    if (e.find('=') == std::string::npos || e[0] == '=')
      return invalid("invalid environment variable \"" + e.substr(0, 256) + "\"");
  return {};
}

Result<> check_edits(const OciEdits& e) {
  TRYV(check_env(e.env));
  for (const auto& n : e.nodes) {
    if (n.path.empty()) return invalid("invalid (empty) device path");
    if (n.path[0] != '/') return invalid("device \"" + n.path + "\": the path must be absolute");
    // The types are those of mknod(1): block, character, unbuffered character and FIFO. The type may be
    // empty.
    if (n.type.size() > 1 || !std::string_view("bcup").contains(n.type))
      return invalid("device \"" + n.path + "\": invalid type \"" + n.type + "\"");
    if (n.permissions != "none" && n.permissions.find_first_not_of("rwm") != std::string::npos)
      return invalid("device \"" + n.path + "\": invalid permissions \"" + n.permissions + "\"");
  }
  for (const auto& h : e.hooks) {
    if (std::ranges::none_of(
            std::initializer_list<const char*>{"prestart", "createRuntime", "createContainer",
                                               "startContainer", "poststart", "poststop"},
            [&](const char* known) { return h.stage == known; }))
      return invalid("invalid hook name \"" + h.stage + "\"");
    if (h.path.empty() || h.path[0] != '/')
      return invalid("invalid hook \"" + h.stage + "\": the path must be absolute");
    if (h.timeout_seconds && *h.timeout_seconds <= 0)
      return invalid("invalid hook \"" + h.stage + "\": the timeout must be positive");
    TRYV(check_env(h.env));
  }
  for (const auto& m : e.mounts) {
    if (m.source.empty()) return invalid("invalid mount, empty host path");
    if (m.target.empty()) return invalid("invalid mount, empty container path");
    if (m.target[0] != '/' || (m.target + "/").contains("/../"))
      return invalid("invalid mount, the container path " + m.target + " must be absolute");
  }
  return {};
}

bool is_empty(const Edits& e) {
  return e.edits.env.empty() && e.edits.nodes.empty() && e.edits.mounts.empty() && e.edits.hooks.empty() &&
         e.edits.gids.empty() && !e.net_devices && !e.intel_rdt;
}

// Cleans the mount paths and records the use of unsupported fields.
OciEdits normalize_edits(Edits& e) {
  for (auto& m : e.edits.mounts) m.target = "/" + clean_path(m.target);
  if (e.net_devices && !is_blank(*e.net_devices)) e.edits.unsupported_field = "netDevices";
  if (e.intel_rdt) e.edits.unsupported_field = "intelRdt";
  return std::move(e.edits);
}

constexpr const char* kVersions[] = {"0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0",
                                     "0.6.0", "0.7.0", "0.8.0", "1.0.0", "1.1.0"};

// Returns the oldest CDI version that has all features that the file uses. It is at least 0.3.0.
std::string_view required_version(const SpecFile& f, std::string_view device_class) {
  bool needs_v04 = false, needs_v05 = false, needs_v06 = !f.annotations.empty() || device_class.contains('.'),
       needs_v07 = false, needs_v11 = false;
  const auto inspect_edits = [&](const Edits& e) {
    needs_v07 |= e.intel_rdt || !e.edits.gids.empty();
    needs_v11 |= e.net_devices.has_value();
    needs_v04 |= std::ranges::any_of(e.edits.mounts, [](const OciMount& m) { return !m.type.empty(); });
    needs_v05 |= std::ranges::any_of(e.edits.nodes, [](const CdiNode& n) { return !n.host_path.empty(); });
  };
  inspect_edits(f.edits);
  for (const auto& d : f.devices) {
    inspect_edits(d.edits);
    needs_v06 |= !d.annotations.empty();
    needs_v05 |= is_digit(d.name[0]);
  }
  return needs_v11   ? "1.1.0"
         : needs_v07 ? "0.7.0"
         : needs_v06 ? "0.6.0"
         : needs_v05 ? "0.5.0"
         : needs_v04 ? "0.4.0"
                     : "0.3.0";
}

// Fails unless the declared CDI version is known and has all features that the file uses.
Result<> check_version(const SpecFile& f, std::string_view device_class) {
  // kVersions is in ascending order, so positions in it compare like versions.
  const auto at = [](std::string_view version) { return std::ranges::find(kVersions, version); };
  const auto declared = at(f.version.starts_with('v') ? f.version.substr(1) : f.version);
  if (declared == std::end(kVersions)) return invalid("invalid version \"" + f.version.substr(0, 64) + "\"");
  const auto required = required_version(f, device_class);
  if (declared < at(required)) return invalid("the spec version must be at least v" + std::string(required));
  return {};
}

// Decodes JSON, if the text starts with a brace, or else YAML. It rejects unknown fields, which it finds by
// encoding the result again and comparing the keys.
Result<SpecFile> parse_spec_file(const std::string& text) {
  const size_t first = text.find_first_not_of(" \t\r\n");
  const bool json = first != std::string::npos && text[first] == '{';
  TRY(Json parsed, json ? parse_json(text) : parse_yaml(text));
  if (!parsed.is_object()) return invalid("no Spec data");
  if (Json* devices = parsed.get_object().if_contains("devices"); devices && devices->is_array())
    for (auto& d : devices->get_array())  // YAML parses an unquoted name 0 as a number
      if (Json* name = d.is_object() ? d.get_object().if_contains("name") : nullptr; name && name->is_int64())
        *name = std::to_string(name->get_int64());
  TRY(SpecFile file, from_json<SpecFile>(parsed));
  if (const auto unknown = find_unknown_field(parsed, to_json(file)); !unknown.empty())
    return invalid("unknown field \"" + unknown.substr(0, 64) + "\"");
  return file;
}

}  // namespace

void OciEdits::append(const OciEdits& other) {
  const auto add = [](auto& to, const auto& from) { to.insert(to.end(), from.begin(), from.end()); };
  add(env, other.env);
  add(nodes, other.nodes);
  add(mounts, other.mounts);
  add(hooks, other.hooks);
  add(gids, other.gids);
  if (unsupported_field.empty()) unsupported_field = other.unsupported_field;
}

Result<CdiSpec> parse_cdi(const std::string& text) {
  TRY(SpecFile f, parse_spec_file(text));
  const size_t slash = f.kind.find('/');
  const std::string vendor = f.kind.substr(0, slash),
                    device_class = slash == std::string::npos ? "" : f.kind.substr(slash + 1);
  if (!is_valid_cdi_name(vendor, "-_.", /*allow_leading_digit=*/false))
    return invalid("invalid vendor in kind \"" + f.kind.substr(0, 256) + "\"");
  if (!is_valid_cdi_name(device_class, "-_.", /*allow_leading_digit=*/false))
    return invalid("invalid class in kind \"" + f.kind.substr(0, 256) + "\"");
  if (f.devices.empty()) return invalid("invalid spec, no devices");
  for (const auto& d : f.devices)
    if (!is_valid_cdi_name(d.name, "-_.:", /*allow_leading_digit=*/true))
      return invalid("invalid device name \"" + d.name.substr(0, 256) + "\"");
  TRYV(check_version(f, device_class));
  TRYV(check_edits(f.edits.edits));
  CdiSpec out;
  out.kind = f.kind;
  for (auto& d : f.devices) {
    if (is_empty(d.edits)) return invalid("invalid device \"" + d.name + "\", empty device edits");
    if (auto valid = check_edits(d.edits.edits); !valid)
      return fail(wrap("invalid device \"" + d.name + "\"", valid.error()));
    if (!out.devices.emplace(d.name, normalize_edits(d.edits)).second)
      return invalid("invalid spec, multiple device \"" + d.name + "\"");
  }
  out.edits = normalize_edits(f.edits);
  return out;
}

void CdiDevices::add(const std::string& file, int priority, const Result<std::string>& text) {
  auto spec = text ? parse_cdi(*text) : std::unexpected(text.error());
  if (!spec)
    return errors[file].push_back("failed to load CDI Spec \"" + file + "\": " + spec.error().message);
  spec->file = file;
  spec->priority = priority;
  specs.push_back(std::move(*spec));
}

std::map<std::string, const CdiSpec*> CdiDevices::by_name(
    std::map<std::string, std::vector<std::string>>* conflicts) const {
  std::map<std::string, const CdiSpec*> out;
  std::map<std::string, int> conflicting;  // the priority at which each name is ambiguous
  for (const auto& spec : specs)
    for (const auto& [device, edits] : spec.devices) {
      const std::string name = spec.kind + "=" + device;
      const CdiSpec*& known = out[name];
      if (known && known->priority == spec.priority) {
        conflicting[name] = spec.priority;
        if (conflicts)
          for (const auto& file : {known->file, spec.file})
            (*conflicts)[file].push_back("conflicting device \"" + name + "\" (specs \"" + known->file +
                                         "\", \"" + spec.file + "\")");
      } else if (!known || known->priority < spec.priority) {
        known = &spec;
      }
    }
  // A conflict does not matter if a spec of a higher priority defines the name, too.
  std::erase_if(out, [&](const auto& entry) {
    const auto it = conflicting.find(entry.first);
    return it != conflicting.end() && it->second == entry.second->priority;
  });
  return out;
}

Result<OciEdits> CdiDevices::edits(const std::vector<std::string>& names) const {
  const auto known = by_name();
  std::vector<std::string> missing;
  std::set<const CdiSpec*> used;
  OciEdits out;
  for (const auto& name : names) {
    const auto it = known.find(name);
    if (it == known.end()) {
      missing.push_back(name.substr(0, 256));
      continue;
    }
    const CdiSpec* spec = it->second;
    // A spec's common edits apply once, however many of its devices are used.
    if (used.insert(spec).second) out.append(spec->edits);
    out.append(spec->devices.at(name.substr(name.find('=') + 1)));
  }
  if (!missing.empty())
    return fail(Code::kInternal,
                "CDI device injection failed: unresolvable CDI devices " + join(missing, ", "));
  if (!out.unsupported_field.empty())
    return fail(Code::kUnsupported,
                "CDI device injection failed: " + out.unsupported_field + " is not supported");
  return out;
}

}  // namespace panal
