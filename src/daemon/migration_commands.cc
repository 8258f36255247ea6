#include "daemon/migration_commands.h"

#include <cstdio>

#include "agent/task_container.h"
#include "api/import/local_objects.h"
#include "api/import/swarm_objects.h"
#include "base/json_path.h"
#include "container/runtimes.h"
#include "daemon/config/options.h"
#include "daemon/data_root_records.h"
#include "daemon/kernel_entropy.h"
#include "daemon/root_directories.h"
#include "daemon/security_profiles.h"
#include "engine/containers/validation.h"
#include "sys/disk/sqlite_database.h"
#include "sys/loop/asio_loop.h"

namespace panal {

static constexpr size_t kMaxInventoryBytes = 256 << 20;

static Result<> check_container(const Json& json, const DaemonOptions* options) {
  TRY(const Container container, decode_inspected_container(json));
  TRYV(validate_imported_container(container, apparmor_enabled()));
  const std::string& runtime = container.host.runtime;
  if (!options || runtime.empty() || is_builtin_runtime(runtime) ||
      options->runtime_programs.contains(runtime))
    return {};
  return fail(Code::kUnsupported, "the runtime " + runtime + " is not supported");
}

// `options` is null if the settings are invalid.
static JsonArray find_rejected_objects(const Json& inventory, const DaemonOptions* options) {
  JsonArray rejected;
  const auto report = [&rejected](std::string_view kind, const Json& object, const Error& error) {
    const std::string name = string_at(object, {"Name"}) + string_at(object, {"Spec", "Name"});
    rejected.push_back(JsonObject{{"Kind", kind}, {"Name", name}, {"Message", error.message}});
  };
  for (const Json& container : array_at(inventory, {"Containers"}))
    if (const auto checked = check_container(container, options); !checked)
      report("container", container, checked.error());
  for (const Json& network : array_at(inventory, {"Networks"}))
    if (const auto decoded = decode_inspected_network(network); !decoded)
      report("network", network, decoded.error());

  Store store;
  KernelEntropy entropy;
  const control::Context context{.store = store,
                                 .entropy = entropy,
                                 .now = std::chrono::system_clock::now(),
                                 .check_runnable = check_runnable};
  for (const auto& [kind, key] : {std::pair{Kind::kNetwork, "Networks"},
                                  {Kind::kSecret, "Secrets"},
                                  {Kind::kConfig, "Configs"},
                                  {Kind::kService, "Services"}})
    for (const Json& object : array_at(inventory, {"Swarm", key})) {
      const auto command = import_swarm_object(context, kind, object);
      const auto applied = command ? store.apply(store.index + 1, *command) : fail(command.error());
      if (!applied) report(name_of(kind), object, applied.error());
    }
  return rejected;
}

static int exit_code_of(const Result<>& result) {
  if (!result) std::fprintf(stderr, "panald: %s\n", result.error().message.c_str());
  return result ? 0 : 1;
}

int print_import_problems(const std::vector<std::string>& args) {
  return exit_code_of([&args]() -> Result<> {
    TRY(const std::string text, read_all(STDIN_FILENO, kMaxInventoryBytes));
    TRY(const Json inventory, parse_json(text));
    const auto options = parse_options(args);
    JsonObject report{{"Rejected", find_rejected_objects(inventory, options ? &*options : nullptr)}};
    if (options)
      report["Warnings"] = to_json(options->warnings);
    else
      report["Errors"] = JsonArray{options.error().message};
    return write_all(STDOUT_FILENO, dump(report));
  }());
}

int forget_imports(const std::string& data_root) {
  return exit_code_of([&data_root]() -> Result<> {
    TRY(const Fd lock, lock_data_root(data_root));
    AsioLoop loop;
    TRY(const auto db, open_database(loop, data_root + "/node.db"));
    for (const char* kind : {"container", "network", "cluster-network", "volume", "plugin_mount",
                             "ingress-settings", "ingress-issuer", "ingress-certificate"}) {
      TRY(const auto rows, db->list(kind));
      for (const auto& [id, json] : rows) TRYV(db->erase(kind, id, Database::Durability::kVolatile));
    }
    return {};
  }());
}

int run_pin_data_root() { return exit_code_of(pin_data_root()); }

}  // namespace panal
