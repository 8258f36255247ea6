// Handles /panal/import, which creates objects from Docker's inspect output and keeps their IDs.
#include "api/body.h"
#include "api/cluster/common.h"
#include "api/import/local_objects.h"
#include "api/import/swarm_objects.h"
#include "base/json_path.h"
#include "engine/networks/properties.h"
#include "image/reference.h"

namespace panal {

static constexpr size_t kMaxServiceImportBytes = 64 << 20;

static Task<Result<>> handle_import_container(ApiDeps& deps, Call& call) {
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(Container container, decode_inspected_container(json));
  co_return co_await deps.containers.import(std::move(container));
}

static Task<Result<>> handle_import_volume(ApiDeps& deps, Call& call) {
  CO_TRY(const Json json, co_await read_json_body(call));
  const Volume volume = decode_inspected_volume(json);
  if (volume.name.empty()) co_return fail(Code::kInvalid, "the volume has no name");
  co_return co_await deps.volumes.import(volume);
}

// An archive has no registry digests, but services and users refer to images by them.
static Task<Result<>> handle_import_image(ApiDeps& deps, Call& call) {
  CO_TRY(const Json json, co_await read_json_body(call));
  CO_TRY(const NamedImage image, deps.images.resolve(string_at(json, {"Id"})));
  std::set<std::string> digests(image.repo_digests().begin(), image.repo_digests().end());
  for (const std::string& name : strings_at(json, {"RepoDigests"})) {
    CO_TRY(const ImageRef ref, parse_reference(name));
    if (!ref.digest.empty() && !deps.images.resolve(name))
      digests.insert(ref.familiar_name() + "@" + ref.digest);
  }
  const auto assign = [&digests](auto& record) {
    record.repo_digests.assign(digests.begin(), digests.end());
    return true;
  };
  if (!image.multi) co_return deps.images.catalog().update(image.id(), assign);
  MultiPlatformImage multi = *image.multi;
  assign(multi);
  co_return deps.images.catalog().put(std::move(multi));
}

static Task<Result<>> propose_import(ApiDeps& deps, Kind kind, Json json) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRYV(co_await propose_with_retry(deps, *manager, import_swarm_object, kind, json));
  co_return Result<>{};
}

static Task<Result<>> handle_import_network(ApiDeps& deps, Call& call) {
  CO_TRY(const Json json, co_await read_json_body(call));
  if (string_at(json, {"Scope"}) == "swarm") co_return co_await propose_import(deps, Kind::kNetwork, json);
  CO_TRY(Network network, decode_inspected_network(json));
  if (network.id.size() != 64 || network.id.find_first_not_of("0123456789abcdef") != std::string::npos)
    co_return fail(Code::kInvalid, "the ID must have 64 hexadecimal digits");
  if (deps.networks.all().contains(network.id))
    co_return fail(Code::kConflict, "network " + network.id + " already exists");
  if (is_predefined_name(network.name))
    co_return co_await deps.networks.replace_predefined(std::move(network));
  CO_TRYV(co_await deps.networks.create(std::move(network)));
  co_return Result<>{};
}

// All services are created at once. Otherwise, the tasks of one could get the virtual IP of the next.
static Task<Result<>> handle_import_services(ApiDeps& deps, Call& call) {
  CO_TRY(const std::string text, co_await call.http.body(kMaxServiceImportBytes));
  CO_TRY(const Json json, parse_json(text));
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  const auto build = [&json](const control::Context& context) -> Result<Command> {
    Command all;
    all.time = context.now;
    std::set<std::string> names;
    for (const Json& service : array_at(json, {"Services"})) {
      const std::string name = string_at(service, {"Spec", "Name"});
      if (!names.insert(name).second) return fail(Code::kConflict, "service " + name + " is listed twice");
      auto command = import_swarm_object(context, Kind::kService, service);
      if (!command) return fail(wrap("service " + name, command.error()));
      std::ranges::move(command->changes, std::back_inserter(all.changes));
    }
    return all;
  };
  CO_TRYV(co_await propose_with_retry(deps, *manager, build));
  co_return Result<>{};
}

void add_import_routes(Api& api) {
  api.route("POST", "/panal/import/containers", Access::kAdmin, handle_import_container);
  api.route("POST", "/panal/import/volumes", Access::kAdmin, handle_import_volume);
  api.route("POST", "/panal/import/images", Access::kAdmin, handle_import_image);
  api.route("POST", "/panal/import/networks", Access::kAdmin, handle_import_network);
  api.route("POST", "/panal/import/services", Access::kAdmin, handle_import_services);
  for (const Kind kind : {Kind::kNode, Kind::kSecret, Kind::kConfig})
    api.route("POST", "/panal/import/" + std::string(name_of(kind)) + "s", Access::kAdmin,
              [kind](ApiDeps& deps, Call& call) -> Task<Result<>> {
                CO_TRY(const Json json, co_await read_json_body(call));
                co_return co_await propose_import(deps, kind, json);
              });
}

}  // namespace panal
