// Handler for GET /images/search.
#include <algorithm>

#include "api/api.h"
#include "base/json.h"
#include "base/text.h"
#include "engine/images/registry/client.h"

namespace panal {

static Result<int64_t> min_stars(const Filters& filters) {
  int64_t out = 0;
  for (const auto& text : filters.get("stars")) {
    const auto stars = parse_int(text);
    if (!stars)
      return fail(Code::kInvalid, "invalid filter 'stars=" + text + "': strconv.Atoi: parsing \"" + text +
                                      "\": invalid syntax");
    out = std::max(out, *stars);
  }
  return out;
}

static Task<Result<>> search_images(ApiDeps& deps, Call& call) {
  const HttpRequest& request = call.request();
  CO_TRY(const Filters filters, Filters::parse(request, {"is-automated", "is-official", "stars"}));
  CO_TRY(const auto automated, filters.get_bool("is-automated"));
  CO_TRY(const auto official, filters.get_bool("is-official"));
  CO_TRY(const int64_t stars, min_stars(filters));
  CO_TRY(const int limit, parse_search_limit(request.param("limit")));
  CO_TRY(const SearchTerm term, parse_search_term(request.param("term")));
  JsonArray out;
  if (!automated.value_or(false)) {  // Docker Hub no longer has automated builds
    const auto auth = parse_registry_auth(request.header("x-registry-auth"));
    const auto cancel = call.cancel_on_disconnect();
    CO_TRY(const auto hits,
           co_await deps.registry.search(term, limit, auth.value_or(RegistryAuth{}), cancel));
    for (const auto& hit : hits)
      if (hit.official == official.value_or(hit.official) && hit.stars >= stars)
        out.push_back(JsonObject{{"star_count", hit.stars},
                                 {"is_official", hit.official},
                                 {"name", to_utf8(hit.name)},
                                 {"is_automated", false},
                                 {"description", to_utf8(hit.description)}});
  }
  co_return co_await call.reply_json(200, out);
}

void add_search_routes(Api& api) { api.route("GET", "/images/search", Access::kDeploy, search_images); }

}  // namespace panal
