#include "builder/buildkit/exporter.h"

#include <sys/stat.h>

#include <algorithm>

#include "base/fd.h"
#include "base/file_mode.h"
#include "base/json.h"
#include "base/text.h"
#include "builder/buildkit/session/oci_layout.h"
#include "builder/buildkit/session/services.h"
#include "engine/images/multi_platform_store.h"
#include "filesync/send.h"
#include "image/reference.h"

namespace panal {

// ---- The client's FileSend service

static Result<std::unique_ptr<RpcStream>> open_export_stream(BuildKitSession& session,
                                                             size_t exporter_index) {
  return session.open("/moby.filesync.v1.FileSend/DiffCopy",
                      {{"buildkit-attachable-exporter-id", std::to_string(exporter_index)}});
}

// Discards messages until the stream ends, and returns its final status, in which the client reports a
// failure to write the output.
static Task<Result<>> wait_for_stream_end(RpcStream& stream) {
  for (;;) {
    CO_TRY(const auto message, co_await stream.read());
    if (!message) co_return Result<>{};
  }
}

// `exporter_index` is the position of the --output in the request.
static Task<Result<>> send_archive(BuildKitSession& session, size_t exporter_index,
                                   std::function<Task<Result<>>(Sink)> write_archive,
                                   SendProgress on_progress) {
  CO_TRY(const auto stream, open_export_stream(session, exporter_index));
  int64_t bytes = 0;
  const Sink sink = [&](std::string_view data) -> Task<Result<>> {
    for (size_t pos = 0; pos < data.size(); pos += kFileSyncChunkBytes) {
      buildkit::Bytes chunk;
      chunk.set_data(std::string(data.substr(pos, kFileSyncChunkBytes)));
      CO_TRYV(co_await stream->write(chunk.SerializeAsString()));
    }
    on_progress(bytes += static_cast<int64_t>(data.size()));
    co_return Result<>{};
  };
  CO_TRYV(co_await write_archive(sink));
  stream->finish();
  co_return co_await wait_for_stream_end(*stream);
}

// Lists depth first with sorted names, which is the order that the client requires.
static Result<> list_recursively(const std::string& root, const std::string& dir,
                                 std::vector<buildkit::Stat>& out) {
  TRY(const auto names, list_dir(root + "/" + dir));
  for (const auto& name : names) {
    const std::string path = dir.empty() ? name : dir + "/" + name, full_path = root + "/" + path;
    struct stat info{};
    if (::lstat(full_path.c_str(), &info) != 0) return fail(sys_error(errno, "lstat", full_path));
    TRY(buildkit::Stat entry, make_stat_entry(full_path, info));
    entry.set_path(path);
    entry.set_uid(info.st_uid);
    entry.set_gid(info.st_gid);
    out.push_back(std::move(entry));
    if (S_ISDIR(info.st_mode)) TRYV(list_recursively(root, path, out));
  }
  return {};
}

// Lists the files of all roots as one tree, with each root under its key (see send_directories()).
static Result<FileList> list_roots(const std::map<std::string, std::string>& roots) {
  FileList out;
  for (const auto& [dir, root] : roots) {
    std::vector<buildkit::Stat> entries;
    TRYV(list_recursively(root, "", entries));
    if (!dir.empty()) {
      buildkit::Stat& top = out.entries.emplace_back();
      top.set_path(dir);
      // The protocol uses the bit layout of Go's fs.FileMode.
      top.set_mode(go_mode(S_IFDIR | 0755));
      out.local_paths.push_back(root);
    }
    for (auto& entry : entries) {
      out.local_paths.push_back(root + "/" + entry.path());
      if (!dir.empty()) entry.set_path(dir + "/" + entry.path());
      out.entries.push_back(std::move(entry));
    }
  }
  return out;
}

// Each key of `roots` is the subdirectory for its root. The key "" makes that root the whole output.
static Task<Result<>> send_directories(Loop& loop, BuildKitSession& session, size_t exporter_index,
                                       std::map<std::string, std::string> roots, SendProgress on_progress) {
  CO_TRY(const auto stream, open_export_stream(session, exporter_index));
  const auto list = [&] { return list_roots(roots); };
  CO_TRY(const FileList listed, co_await blocking(loop, list, Lane::kLong));
  CO_TRYV(co_await send_files(loop, *stream, listed, std::move(on_progress)));
  stream->finish();
  co_return co_await wait_for_stream_end(*stream);
}

// ---- Exports

// Replaces the annotations that each image's manifest gets when it is pushed or saved.
Result<> ResultExporter::annotate(const std::vector<BuildOutput>& outputs) {
  for (const auto& image : images_) {
    std::map<std::string, std::string> annotations;
    for (const auto& output : outputs)
      for (const auto& [platform, values] : output.annotations)
        if (platform.empty() || platform == image.platform.text())
          for (const auto& [name, value] : values) annotations[name] = value;
    // The record is stored only if the callback returns true.
    TRYV(deps_.images.catalog().update(image.id, [&annotations](Image& record) {
      return std::exchange(record.annotations, annotations) != annotations;
    }));
  }
  return {};
}

Task<Result<buildkit::SolveResponse>> ResultExporter::export_all(const std::vector<BuildOutput>& outputs) {
  const bool exports_files_only = std::ranges::all_of(outputs, [](const BuildOutput& output) {
    return output.kind == BuildOutput::Kind::kDirectory || output.kind == BuildOutput::Kind::kTar;
  });
  if (!exports_files_only) CO_TRYV(annotate(outputs));
  buildkit::SolveResponse response;
  for (size_t i = 0; i < outputs.size(); ++i) CO_TRYV(co_await export_output(outputs[i], i, response));
  co_return response;
}

// Turns "linux/arm64/v8" into "linux_arm64_v8".
static std::string platform_dir_name(const ImagePlatform& platform) {
  std::string out = platform.text();
  std::ranges::replace(out, '/', '_');
  return out;
}

Task<Result<>> ResultExporter::export_output(const BuildOutput& output, size_t exporter_index,
                                             buildkit::SolveResponse& out) {
  switch (output.kind) {
    case BuildOutput::Kind::kDirectory:
    case BuildOutput::Kind::kTar:
      co_return co_await export_files(output, exporter_index);
    case BuildOutput::Kind::kArchive:
      co_return co_await export_archive(output, exporter_index);
    case BuildOutput::Kind::kLayout:
      co_return co_await export_layout(output, out);
    case BuildOutput::Kind::kImage:
      break;
  }
  CO_TRY(const std::string id, store_image(output));
  CO_TRYV(report_image_export(output, id, out));
  if (output.push) CO_TRYV(co_await push_names(output, id, out));
  co_return Result<>{};
}

// Returns the ID of the result in the image store. A build for one platform has stored and tagged it already.
Result<std::string> ResultExporter::store_image(const BuildOutput& output) {
  if (!is_multi_platform()) return images_[0].id;
  std::vector<MultiPlatformStore::BuiltImage> variants;
  variants.reserve(images_.size());
  for (const auto& image : images_) variants.push_back({image.id, image.platform});
  TRY(std::string id,
      MultiPlatformStore(deps_.images, deps_.layers).create(variants, output.index_annotations));
  if (!output.by_digest)
    for (const auto& name : output.names) TRYV(deps_.images.tag(id, name));
  return id;
}

// Shows the export in the progress, and adds the image's ID and names to the response. It stores nothing.
Result<> ResultExporter::report_image_export(const BuildOutput& output, const std::string& id,
                                             buildkit::SolveResponse& out) {
  const std::string vertex = progress_.start_vertex("exporting to image");
  progress_.report_status(vertex, "exporting layers", 0, /*total=*/0, /*completed=*/true);
  progress_.report_status(vertex, "writing image " + id, 0, /*total=*/0, /*completed=*/true);
  std::vector<std::string> names;
  for (const auto& name : output.names) {
    TRY(const ImageRef ref, parse_reference(name));
    names.push_back(ref.full());
    progress_.report_status(vertex, "naming to " + names.back(), 0, /*total=*/0, /*completed=*/true);
  }
  progress_.finish_vertex(vertex);
  auto& response = *out.mutable_exported();
  // Clients take the image ID from the second key. The first one changes if a push compresses the layers.
  response["containerimage.digest"] = response["containerimage.config.digest"] = id;
  if (!names.empty()) response["image.name"] = join(names, ",");
  return {};
}

Task<Result<std::string>> ResultExporter::push_as(const std::string& id, const ImageRef& ref,
                                                  const std::string& vertex) {
  const RegistryAuth auth =
      (co_await get_session_credentials(*session_, ref.domain)).value_or(RegistryAuth{});
  const auto report = [&](const ProgressLine& line) {
    progress_.report_layer(vertex, "pushing layer", line);
  };
  co_return co_await deps_.push.push_image(id, ref, auth, session_->closed(), report);
}

// Pushes the image `id` under each of the output's names, and sets the pushed manifest's digest in `out`.
Task<Result<>> ResultExporter::push_names(const BuildOutput& output, const std::string& id,
                                          buildkit::SolveResponse& out) {
  for (const auto& name : output.names) {
    CO_TRY(ImageRef ref, parse_tagged_reference(name));
    // With push-by-digest, the registry gets the manifest without a tag.
    if (output.by_digest) ref.tag.clear();
    const std::string vertex = progress_.start_vertex("pushing " + ref.full());
    const auto manifest = co_await push_as(id, ref, vertex);
    progress_.finish_vertex(vertex, manifest ? "" : manifest.error().message);
    if (!manifest) co_return std::unexpected(manifest.error());
    (*out.mutable_exported())["containerimage.digest"] = deps_.layers.sha256(*manifest);
  }
  co_return Result<>{};
}

// Sends the root file system of each image to the client, as a directory tree or a tar archive. The client
// uses `exporter_index` to match the data to one of its --output options.
Task<Result<>> ResultExporter::export_files(const BuildOutput& output, size_t exporter_index) {
  const bool as_tar = output.kind == BuildOutput::Kind::kTar;
  const std::string vertex =
      progress_.start_vertex(as_tar ? "exporting to client tarball" : "exporting to client directory");
  const std::string status = as_tar ? "sending tarball" : "copying files";
  int64_t bytes = 0;
  const auto on_progress = [&](int64_t total) {
    progress_.report_status(vertex, status, bytes = total, /*total=*/0, /*completed=*/false);
  };
  const auto work = [&]() -> Task<Result<>> {
    std::map<std::string, std::string> roots;
    for (const auto& image : images_) {
      CO_TRY(const std::string dir, co_await workspace_.mount_image(image.id));
      const bool has_subdir = output.platform_split.value_or(split_platforms_);
      roots[has_subdir ? platform_dir_name(image.platform) : ""] = BuildWorkspace::rootfs_of(dir);
    }
    if (!as_tar)
      co_return co_await send_directories(deps_.loop, *session_, exporter_index, roots, on_progress);
    CO_TRY(const RootfsView tree, workspace_.combine_roots(roots));
    const auto write_archive = [&](Sink sink) { return deps_.files.export_rootfs(tree, std::move(sink)); };
    co_return co_await send_archive(*session_, exporter_index, write_archive, on_progress);
  };
  auto result = co_await work();
  progress_.report_status(vertex, status, bytes, /*total=*/0, /*completed=*/true);
  progress_.finish_vertex(vertex, result ? "" : result.error().message);
  co_return result;
}

// Describes the result for save_image_archive(): its tags, its images and, for several platforms, an index.
Result<ImageArchiveEntry> ResultExporter::archive_entry(const BuildOutput& output) const {
  ImageArchiveEntry entry;
  for (const auto& name : output.names) {
    TRY(const ImageRef ref, parse_tagged_reference(name));
    entry.tags.insert(ref.familiar());
  }
  std::vector<IndexEntry> manifests;
  for (const auto& built : images_) {
    TRY(const Image* found, deps_.images.find(built.id));
    const Image& image = entry.images.emplace_back(stored_content({found}, deps_.layers));
    TRY(const std::string manifest, manifest_with_annotations(image.manifest, image.annotations));
    manifests.push_back(make_index_entry(manifest, deps_.layers.sha256(manifest), built.platform));
  }
  if (!is_multi_platform()) return entry;
  TRY(entry.index, manifest_with_annotations(make_index(manifests), output.index_annotations));
  // Without a fallback image for older engines, the archive is written only as an OCI layout.
  entry.fallback.reset();
  return entry;
}

Task<Result<>> ResultExporter::export_archive(const BuildOutput& output, size_t exporter_index) {
  CO_TRY(const ImageArchiveEntry entry, archive_entry(output));
  const std::string vertex = progress_.start_vertex("exporting to image archive");
  int64_t bytes = 0;
  const auto on_progress = [&](int64_t total) {
    progress_.report_status(vertex, "sending tarball", bytes = total, /*total=*/0, /*completed=*/false);
  };
  const auto write_archive = [&](Sink sink) {
    return save_image_archive(deps_.images, deps_.layers, {entry}, std::move(sink));
  };
  auto result = co_await send_archive(*session_, exporter_index, write_archive, on_progress);
  progress_.report_status(vertex, "sending tarball", bytes, /*total=*/0, /*completed=*/true);
  progress_.finish_vertex(vertex, result ? "" : result.error().message);
  co_return result;
}

// Writes the blobs of the result to the client's OCI layout directory, and returns its descriptor in `out`.
// The client adds the descriptor to the directory's index.json, under the image's names.
Task<Result<>> ResultExporter::export_layout(const BuildOutput& output, buildkit::SolveResponse& out) {
  const std::string vertex = progress_.start_vertex("exporting to oci image format");
  ClientOciLayout layout(deps_.loop, deps_.images, deps_.layers, ClientContentStore(session_, "export"));
  std::vector<std::string> ids;
  ids.reserve(images_.size());
  for (const auto& image : images_) ids.push_back(image.id);
  const auto written = is_multi_platform() ? co_await layout.write_index(ids, output.index_annotations)
                                           : co_await layout.write_image(ids[0]);
  progress_.finish_vertex(vertex, written ? "" : written.error().message);
  CO_TRYV(written);

  std::vector<std::string> names;
  for (const auto& name : output.names) {
    CO_TRY(const ImageRef ref, parse_tagged_reference(name));
    names.push_back(ref.full());
  }
  auto& response = *out.mutable_exported();
  response["containerimage.digest"] = written->digest;
  response["containerimage.descriptor"] = base64_encode(descriptor_json(*written));
  if (!is_multi_platform()) response["containerimage.config.digest"] = ids[0];
  if (!names.empty()) response["image.name"] = join(names, ",");
  co_return Result<>{};
}

}  // namespace panal
