#include "client/system.h"

#include "client/json_lines.h"

namespace panal::client {

SystemApi Client::system() const { return SystemApi(*this); }

Result<> SystemApi::ping() const {
  TRYV(client_.call("GET", "/_ping"));
  return {};
}

Result<Json> SystemApi::info() const { return client_.get("/info"); }

Result<Json> SystemApi::version() const { return client_.get("/version"); }

Result<DiskUsage> SystemApi::disk_usage() const {
  return decode_response<DiskUsage>(client_.get("/system/df"));
}

Result<> SystemApi::events(const TimeRange& range, const Filters& filters,
                           const std::function<bool(const Json&)>& on_event) const {
  Query query("/events");
  range.add_to(query);
  JsonLineReader reader(on_event);
  return client_.stream("GET", query.add_filters(filters).target(), reader.sink());
}

Result<LoginResult> SystemApi::log_in(const std::string& registry, const Credentials& credentials) const {
  JsonObject request{
      {"serveraddress", registry}, {"username", credentials.user}, {"password", credentials.password}};
  if (!credentials.token.empty()) request["identitytoken"] = credentials.token;
  return decode_response<LoginResult>(client_.post("/auth", request));
}

}  // namespace panal::client
