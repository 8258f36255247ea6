#include "agent/http_ingress/saved_routes.h"

#include "base/json.h"

namespace panal {

// Each line has the key of a row, a tab, and the row's JSON.
static constexpr const char* kSavedTableFile = "/table";
static constexpr const char* kSavedEndpointsFile = "/endpoints.json";
static constexpr size_t kMaxSavedRoutesBytes = 256 << 20;

template <class A>
void fields(A& a, RouteEndpoint& endpoint) {
  a("Task", endpoint.task_id);
  a("Address", endpoint.address);
  a("ExposedPort", endpoint.exposed_port);
  a("Serving", endpoint.is_serving);
}
template <class A>
void fields(A& a, RouteEndpoints& endpoints) {
  a("Sources", endpoints.by_source);
  a("CurrentNetworks", endpoints.up_to_date_networks);
}

static std::string encode_saved_table(const HttpIngressTable& table) {
  std::string text;
  const auto add = [&text](const HttpIngressRow& row) {
    text.append(row.key).append("\t").append(row.json).append("\n");
  };
  add(http_ingress_row(table.settings));
  for (const RouteSource& source : table.sources) add(http_ingress_row(source));
  for (const ServedCertificate& certificate : table.certificates) add(http_ingress_row(certificate));
  return text;
}

static Result<HttpIngressTable> decode_saved_table(const std::string& text) {
  HttpIngressTable table;
  for (const std::string& line : split(text, '\n'))
    if (const size_t tab = line.find('\t'); tab != std::string::npos)
      TRYV(apply_http_ingress_row(table, {line.substr(0, tab), line.substr(tab + 1)}));
  return table;
}

Result<> SavedRoutes::save(const SwarmRoutes& routes) {
  auto written = write_changes(routes);
  if (written) {
    saved_ = routes;
    return {};
  }
  saved_.reset();
  // The files may now be outdated or disagree with each other. Without the table file, load() fails.
  (void)files_.remove_file(dir_ + kSavedTableFile);
  return written;
}

Result<> SavedRoutes::write_changes(const SwarmRoutes& routes) {
  if (!saved_ || saved_->endpoints != routes.endpoints)
    TRYV(replace_file(kSavedEndpointsFile, encode_json(routes.endpoints)));
  if (!saved_ || saved_->table != routes.table)
    TRYV(replace_file(kSavedTableFile, routes.table ? encode_saved_table(*routes.table) : ""));
  return {};
}

Result<> SavedRoutes::replace_file(const char* name, std::string_view content) {
  const std::string path = dir_ + name;
  TRYV(files_.write_file(path + ".new", content));
  return files_.rename(path + ".new", path);
}

Result<SwarmRoutes> SavedRoutes::load() const {
  TRY(const std::string table_text, files_.read_file(dir_ + kSavedTableFile, kMaxSavedRoutesBytes));
  TRY(const std::string endpoints_text, files_.read_file(dir_ + kSavedEndpointsFile, kMaxSavedRoutesBytes));
  SwarmRoutes routes;
  TRY(routes.endpoints, decode_json<RouteEndpoints>(endpoints_text));
  // An empty file stands for a null table.
  if (table_text.empty()) return routes;
  TRY(HttpIngressTable table, decode_saved_table(table_text));
  routes.table = std::make_shared<const HttpIngressTable>(std::move(table));
  return routes;
}

}  // namespace panal
