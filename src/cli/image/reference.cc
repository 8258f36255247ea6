#include "cli/image/reference.h"

#include "cli/format/json_progress.h"
#include "client/credentials.h"

namespace panal::cli {

std::string ImageName::text() const {
  return repository + (tag.empty() ? "" : ":" + tag) + (digest.empty() ? "" : "@" + digest);
}

ImageName split_name(const std::string& text) {
  ImageName out{text, "", ""};
  if (const size_t at = text.find('@'); at != text.npos) {
    out.digest = text.substr(at + 1);
    out.repository.resize(at);
  }
  const size_t colon = out.repository.rfind(':');
  if (colon != text.npos && out.repository.find('/', colon) == text.npos) {
    out.tag = out.repository.substr(colon + 1);
    out.repository.resize(colon);
  }
  return out;
}

std::string whole_repository(const std::string& repository) {
  const std::string first = repository.substr(0, repository.find('/'));
  const bool names_host =
      first != repository && (first.find_first_of(".:") != first.npos || first == "localhost");
  if (names_host) return repository;
  return "docker.io/" + std::string(repository.contains('/') ? "" : "library/") + repository;
}

std::string platform_query(const Args& args, std::string_view name) {
  std::string out;
  for (const auto& platform : args.all("platform")) {
    const auto parts = split(platform, '/');
    JsonObject wish{{"os", parts[0]}, {"architecture", parts.size() > 1 ? parts[1] : ""}};
    if (parts.size() > 2) wish["variant"] = parts[2];
    out += "&" + std::string(name) + "=" + url_encode(dump(wish));
  }
  return out;
}

Result<> pull_image(Engine& engine, const Config& config, const std::string& image,
                    const std::string& platform, bool all_tags, FILE* out, bool quiet) {
  const ImageName name = split_name(image);
  std::string query = "/images/create?fromImage=" + url_encode(whole_repository(name.repository));
  if (!all_tags)
    query += "&tag=" + url_encode(!name.digest.empty() ? name.digest
                                  : name.tag.empty()   ? "latest"
                                                       : name.tag);
  if (!platform.empty()) query += "&platform=" + url_encode(platform);
  const Headers auth = auth_for_image(config, name.repository);
  Progress progress(out, quiet);
  TRYV(engine.stream("POST", query, [&](std::string_view data) { return progress.take(data); }, "", auth));
  return progress.result();
}

void tell_missing(const std::string& image) {
  const ImageName name = split_name(image);
  const bool is_whole = !name.tag.empty() || !name.digest.empty();
  complain("Unable to find image '" + image + (is_whole ? "" : ":latest") + "' locally");
}

Result<> load_archive(Engine& engine, int archive, bool quiet, const std::string& more_query) {
  Progress progress(stdout);
  const std::string query = "/images/load?quiet=" + std::string(quiet ? "1" : "0") + more_query;
  TRYV(engine.upload("POST", query, archive, [&](std::string_view data) { return progress.take(data); },
                     {{"Content-Type", "application/x-tar"}}));
  return progress.result();
}

}  // namespace panal::cli
