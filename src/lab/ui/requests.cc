#include "lab/ui/requests.h"

#include "base/json.h"
#include "lab/site.h"

namespace panal {

using Arguments = std::vector<std::string>;

static std::unexpected<Error> wrong_member_type(std::string_view name, const std::string& expected) {
  return fail(Code::kInvalid, "\"" + std::string(name) + "\" must be " + expected);
}

Result<bool> parse_bool_member(const Json& json, std::string_view name) {
  const Json* found = find_at(json, {name});
  if (!found) return false;
  if (!found->is_bool()) return wrong_member_type(name, "true or false");
  return found->get_bool();
}

// Each of these functions appends the flag that has the member's name, if the member is present.
static Result<> append_bool_flag(Arguments& args, const Json& json, const std::string& name) {
  TRY(const bool is_set, parse_bool_member(json, name));
  if (is_set) args.push_back("--" + name);
  return {};
}

static Result<> append_int_flag(Arguments& args, const Json& json, const std::string& name) {
  const Json* found = find_at(json, {name});
  if (!found) return {};
  if (!found->is_int64()) return wrong_member_type(name, "an integer");
  args.push_back("--" + name + "=" + std::to_string(found->get_int64()));
  return {};
}

static Result<> append_string_flag(Arguments& args, const Json& json, const std::string& name) {
  const Json* found = find_at(json, {name});
  if (!found) return {};
  if (!found->is_string()) return wrong_member_type(name, "a string");
  args.push_back("--" + name + "=" + std::string(found->get_string()));
  return {};
}

// "sites" has one value of --site in each element.
static Result<Arguments> lab_up_args(const Json& json) {
  Arguments args = {"up"};
  TRYV(append_int_flag(args, json, "managers"));
  TRYV(append_int_flag(args, json, "workers"));
  TRYV(append_string_flag(args, json, "transport"));
  const Json* sites = find_at(json, {"sites"});
  if (!sites) return args;
  if (!sites->is_array()) return wrong_member_type("sites", "an array of strings");
  for (const Json& site : sites->get_array()) {
    if (!site.is_string()) return wrong_member_type("sites", "an array of strings");
    args.push_back("--site=" + std::string(site.get_string()));
  }
  return args;
}

static Result<Arguments> lab_add_args(const Json& json) {
  Arguments args = {"add"};
  TRYV(append_bool_flag(args, json, "manager"));
  TRYV(append_bool_flag(args, json, "alone"));
  TRYV(append_string_flag(args, json, "site"));
  return args;
}

static Result<Arguments> lab_site_add_args(const Json& json) {
  const std::string name = string_at(json, {"name"});
  TRYV(check_site_name(name));
  Arguments args = {"site", "add", name};
  TRYV(append_string_flag(args, json, "nat"));
  TRYV(append_int_flag(args, json, "mtu"));
  TRYV(append_bool_flag(args, json, "no-fragments"));
  TRYV(append_bool_flag(args, json, "no-udp"));
  return args;
}

Result<Arguments> lab_command_args(const std::string& path, const Json& json) {
  if (path == "/lab/up") return lab_up_args(json);
  if (path == "/lab/nodes") return lab_add_args(json);
  if (path == "/lab/sites") return lab_site_add_args(json);
  return fail(Code::kNotFound, "page not found");
}

}  // namespace panal
