#include "migration/image_transfer.h"

#include "base/text.h"
#include "client/images.h"
#include "client/json_lines.h"
#include "client/pipe_worker.h"
#include "migration/host.h"
#include "migration/inventory.h"

namespace panal::migration {

// Returns the name or the ID under which Panal has loaded the image.
static Result<std::string> pipe_image(const client::Client& docker, const client::Client& panal,
                                      const std::string& name) {
  client::PipeWorker saver(client::PipeWorker::Direction::kWorkerWrites, [&](int fd) -> Result<int64_t> {
    TRYV(docker.images().save({name}, {},
                              [fd](std::string_view data) { return write_all(fd, data).has_value(); }));
    return 0;
  });
  std::string loaded, error;
  client::JsonLineReader reader([&](const Json& message) {
    const std::string line(trim(string_at(message, {"stream"})));
    if (line.starts_with("Loaded image")) loaded = line.substr(line.rfind(' ') + 1);
    error += string_at(message, {"errorDetail", "message"});
    return true;
  });
  const auto uploaded = panal.images().load(saver.fd(), /*quiet=*/true, {}, reader.sink());
  reader.finish();
  // Docker's failure is the cause of Panal's, unless Panal's has ended the transfer.
  if (const auto saved = saver.finish(); !saved && client::is_daemon_response(saved.error()))
    return fail(saved.error());
  TRYV(uploaded);
  if (!error.empty() || loaded.empty())
    return fail(Code::kInternal, error.empty() ? "the archive is empty" : error);
  return loaded;
}

Result<std::string> transfer_image(const client::Client& docker, const client::Client& panal,
                                   const Json& image) {
  const std::vector<std::string> tags = strings_at(image, {"RepoTags"});
  std::string id = id_of(image);
  // An ID from containerd's store is the digest of a manifest or an index, which an earlier transfer has
  // recorded.
  const std::vector<std::string> digests = strings_at(image, {"RepoDigests"});
  const auto own_digest =
      std::ranges::find_if(digests, [&id](const std::string& name) { return name.ends_with(id); });
  auto stored = panal.images().inspect_raw(own_digest == digests.end() ? id : *own_digest);
  if (!stored) {
    TRY(const std::string loaded,
        pipe_image(docker.with_timeout(kBulkRequestTimeout), panal.with_timeout(kBulkRequestTimeout), id));
    stored = panal.images().inspect_raw(loaded);
  }
  if (!stored) return fail(stored.error());
  id = id_of(*stored);
  for (const std::string& tag : tags) {
    const size_t colon = tag.rfind(':');
    // containerd's store also lists a name with a digest as a tag.
    if (!tag.contains('@')) TRYV(panal.images().tag(id, tag.substr(0, colon), tag.substr(colon + 1)));
  }
  TRYV(panal.post("/panal/import/images", JsonObject{{"Id", id}, {"RepoDigests", to_json(digests)}}));
  return id;
}

}  // namespace panal::migration
