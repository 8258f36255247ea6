#include "client/images.h"

namespace panal::client {

static Headers tar_content_type() { return {{"Content-Type", "application/x-tar"}}; }

// Adds each platform to the query as OCI JSON, and returns the request target, which is the path with its
// query string.
static std::string with_platforms(Query query, const PlatformList& platforms,
                                  std::string_view parameter = "platform") {
  for (const std::string& platform : platforms)
    query.add(parameter, ImagePlatform::parse(platform).to_json());
  return query.target();
}

ImageApi Client::images() const { return ImageApi(*this); }

Result<std::vector<ImageSummary>> ImageApi::list(const ImageListOptions& options) const {
  Query query("/images/json");
  query.add_bool("all", options.all)
      .add_filters(options.filters)
      .add_flag("manifests", options.with_manifests);
  return decode_list_response<ImageSummary>(client_.get(query.target()));
}

Result<Json> ImageApi::inspect_raw(const std::string& name, const PlatformList& platforms) const {
  return client_.get(with_platforms(Query(object_path("images", name, "json")), platforms));
}

Result<std::vector<ImageLayer>> ImageApi::history(const std::string& name,
                                                  const PlatformList& platforms) const {
  const Query query(object_path("images", name, "history"));
  return decode_list_response<ImageLayer>(client_.get(with_platforms(query, platforms)));
}

Result<> ImageApi::tag(const std::string& name, const std::string& repository,
                       const std::string& new_tag) const {
  Query query(object_path("images", name, "tag"));
  TRYV(client_.call("POST", query.add("repo", repository).add("tag", new_tag).target()));
  return {};
}

Result<std::vector<Deletion>> ImageApi::remove(const std::string& name,
                                               const ImageRemoveOptions& options) const {
  Query query(object_path("images", name));
  query.add_bool("force", options.force).add_bool("noprune", options.keep_parents);
  TRY(const std::string body, client_.call("DELETE", with_platforms(query, options.platforms, "platforms")));
  return decode_list_response<Deletion>(parse_json(body));
}

Result<PruneReport> ImageApi::prune(const Filters& filters) const {
  TRY(const Json response, client_.post(Query("/images/prune").add_filters(filters).target()));
  return PruneReport::decode(response, "ImagesDeleted");
}

Result<PruneReport> ImageApi::prune_build_cache(const BuildCachePruneOptions& options) const {
  Query query("/build/prune");
  query.add_bool("all", options.all).add_filters(options.filters);
  const auto add_limit = [&query](std::string_view name, std::optional<int64_t> bytes) {
    if (bytes) query.add(name, std::to_string(*bytes));
  };
  add_limit("reserved-space", options.reserved_bytes);
  add_limit("keep-storage", options.reserved_bytes);  // the name before API 1.48
  add_limit("max-used-space", options.max_used_bytes);
  add_limit("min-free-space", options.min_free_bytes);
  TRY(const Json response, client_.post(query.target()));
  return PruneReport::decode(response, "CachesDeleted");
}

Result<> ImageApi::pull(const PullOptions& options, const BodySink& progress) const {
  Query query("/images/create");
  query.add("fromImage", options.repository);
  query.add_if_set("tag", options.tag).add_if_set("platform", options.platform);
  return client_.stream("POST", query.target(), progress, "", options.auth);
}

Result<> ImageApi::push(const PushOptions& options, const BodySink& progress) const {
  Query query(object_path("images", options.repository, "push"));
  query.add_if_set("tag", options.tag);
  // The daemon requires the header. "e30=" encodes an empty JSON object.
  const Headers auth = options.auth.empty() ? Headers{{"X-Registry-Auth", "e30="}} : options.auth;
  return client_.stream("POST", with_platforms(query, options.platforms), progress, "", auth);
}

// Returns the client for a save or a load. Several platforms in one request require API version 1.52.
static Result<Client> archive_client(const Client& client, const PlatformList& platforms) {
  return platforms.size() > 1 ? client.with_api_version("1.52", "--platform with several values") : client;
}

Result<> ImageApi::save(const std::vector<std::string>& names, const PlatformList& platforms,
                        const BodySink& sink) const {
  TRY(const Client client, archive_client(client_, platforms));
  return client.stream("GET", with_platforms(Query("/images/get").add_each("names", names), platforms), sink);
}

Result<> ImageApi::load(int archive_fd, bool quiet, const PlatformList& platforms,
                        const BodySink& progress) const {
  const std::string target = with_platforms(Query("/images/load").add_bool("quiet", quiet), platforms);
  TRY(const Client client, archive_client(client_, platforms));
  return client.upload("POST", target, archive_fd, progress, tar_content_type());
}

Result<> ImageApi::import_filesystem(const ImportOptions& options, const BodySink& progress) const {
  Query query("/images/create");
  query.add("fromSrc", options.url.empty() ? "-" : options.url);
  query.add("repo", options.repository).add("tag", options.tag).add("message", options.message);
  query.add_each("changes", options.changes).add_if_set("platform", options.platform);
  if (!options.url.empty()) return client_.stream("POST", query.target(), progress);
  return client_.upload("POST", query.target(), options.archive_fd, progress, tar_content_type());
}

Result<std::vector<SearchResult>> ImageApi::search(const std::string& term, std::optional<int64_t> limit,
                                                   const Filters& filters) const {
  Query query("/images/search");
  query.add("term", term);
  if (limit) query.add("limit", std::to_string(*limit));
  return decode_list_response<SearchResult>(client_.get(query.add_filters(filters).target()));
}

Result<DistributionInfo> ImageApi::inspect_in_registry(const std::string& reference,
                                                       const Headers& auth) const {
  TRY(const std::string body, client_.call("GET", "/distribution/" + reference + "/json", "", auth));
  return decode_response<DistributionInfo>(parse_json(body));
}

}  // namespace panal::client
