// Routes of the Docker API that Panal does not implement. Each names the missing feature instead of
// responding with "page not found".
#include "api/api.h"

namespace panal {

static Task<Result<>> reject_unsupported(Call&, const char* feature) {
  co_return fail(Code::kUnsupported, std::string(feature) + " is not supported yet");
}

static Task<Result<>> list_plugins(Call& call) {
  co_await call.http.reply(200, "[]");
  co_return Result<>{};
}

void add_unsupported_routes(Api& api) {
  struct UnsupportedRoute {
    const char *method, *path, *feature;
  };
  for (const auto& [method, path, feature] : {UnsupportedRoute{"GET", "/plugins/privileges", "plugins"},
                                              {"GET", "/containers/{}/checkpoints", "checkpoint"},
                                              {"POST", "/containers/{}/checkpoints", "checkpoint"},
                                              {"DELETE", "/containers/{}/checkpoints/{}", "checkpoint"},
                                              {"POST", "/plugins/pull", "plugins"},
                                              {"POST", "/plugins/create", "plugins"},
                                              {"GET", "/plugins/{*}/json", "plugins"},
                                              {"DELETE", "/plugins/{*}", "plugins"},
                                              {"POST", "/plugins/{*}/enable", "plugins"},
                                              {"POST", "/plugins/{*}/disable", "plugins"},
                                              {"POST", "/plugins/{*}/upgrade", "plugins"},
                                              {"POST", "/plugins/{*}/push", "plugins"},
                                              {"POST", "/plugins/{*}/set", "plugins"}})
    api.route(method, path, [feature](Call& call) { return reject_unsupported(call, feature); });
  api.route("GET", "/plugins", list_plugins);
}

}  // namespace panal
