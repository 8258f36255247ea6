// Routes of the Docker API that Panal does not implement. Each names the missing feature instead of
// responding with "page not found".
#include "api/api.h"

namespace panal {

static constexpr const char* kNoManagedPlugins =
    "managed plugins are not supported: run a volume plugin as a service that listens on "
    "/run/docker/plugins/NAME.sock";

static Api::Handler unsupported_handler(const char* message) {
  return [message](ApiDeps&, Call&) -> Task<Result<>> { co_return fail(Code::kUnsupported, message); };
}

void add_unsupported_routes(Api& api) {
  for (const auto& [method, path] : {std::pair{"GET", "/containers/{}/checkpoints"},
                                     {"POST", "/containers/{}/checkpoints"},
                                     {"DELETE", "/containers/{}/checkpoints/{}"}})
    api.route(method, path, Access::kAdmin, unsupported_handler("checkpoint is not supported yet"));
  for (const auto& [method, path] : {std::pair{"GET", "/plugins/privileges"},
                                     {"POST", "/plugins/pull"},
                                     {"POST", "/plugins/create"},

                                     {"DELETE", "/plugins/{*}"},
                                     {"POST", "/plugins/{*}/enable"},
                                     {"POST", "/plugins/{*}/disable"},
                                     {"POST", "/plugins/{*}/upgrade"},
                                     {"POST", "/plugins/{*}/push"},
                                     {"POST", "/plugins/{*}/set"}})
    api.route(method, path, Access::kAdmin, unsupported_handler(kNoManagedPlugins));
  for (const char* path : {"/swarm/backup", "/volumes/{}/backup"})
    api.route("GET", path, Access::kAdmin,
              unsupported_handler("a backup needs POST below /panal: use a client of Panal 0.22.0 or later"));
  // `docker inspect` tries this for any name.
  api.route("GET", "/plugins/{*}/json", Access::kShared, unsupported_handler(kNoManagedPlugins));
  api.route("GET", "/plugins", Access::kShared, [](ApiDeps&, Call& call) { return call.reply(200, "[]"); });
}

}  // namespace panal
