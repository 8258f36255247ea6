// Exports the images of a finished solve. It stores and pushes them, or sends them to the client as files,
// an archive or an OCI layout. Each export appears as a vertex, which is one step in the client's progress
// output. A solve is one build that a BuildKit client has requested.
#pragma once
#include "builder/buildkit/deps.h"
#include "builder/buildkit/outputs.h"
#include "builder/buildkit/progress.h"
#include "builder/buildkit/session/session.h"
#include "engine/images/save.h"

namespace panal {

class ResultExporter {
 public:
  // `images` has one entry for each platform. They are mounted in `workspace` if their files are exported.
  // `split_platforms` is the default for whether each platform's files get a subdirectory.
  ResultExporter(BuildKitDeps& deps, std::shared_ptr<BuildKitSession> session, BuildKitProgress& progress,
                 BuildWorkspace& workspace, std::vector<ImagePusher::PlatformImage> images,
                 bool split_platforms)
      : deps_(deps),
        session_(std::move(session)),
        progress_(progress),
        workspace_(workspace),
        images_(std::move(images)),
        split_platforms_(split_platforms) {}

  Task<Result<buildkit::SolveResponse>> export_all(const std::vector<BuildOutput>& outputs);

 private:
  bool is_multi_platform() const { return images_.size() > 1; }
  Result<> annotate(const std::vector<BuildOutput>& outputs);
  Task<Result<>> export_output(const BuildOutput& output, size_t exporter_index,
                               buildkit::SolveResponse& out);
  Result<std::string> store_image(const BuildOutput& output);
  Result<> report_image_export(const BuildOutput& output, const std::string& id,
                               buildkit::SolveResponse& out);
  Result<ImageArchiveEntry> archive_entry(const BuildOutput& output) const;
  // Returns the manifest as the registry stores it.
  Task<Result<std::string>> push_as(const std::string& id, const ImageRef& ref, const std::string& vertex);
  Task<Result<>> push_names(const BuildOutput& output, const std::string& id, buildkit::SolveResponse& out);
  Task<Result<>> export_files(const BuildOutput& output, size_t exporter_index);
  Task<Result<>> export_archive(const BuildOutput& output, size_t exporter_index);
  Task<Result<>> export_layout(const BuildOutput& output, buildkit::SolveResponse& out);

  BuildKitDeps& deps_;
  std::shared_ptr<BuildKitSession> session_;
  BuildKitProgress& progress_;
  BuildWorkspace& workspace_;
  std::vector<ImagePusher::PlatformImage> images_;
  bool split_platforms_;
};

}  // namespace panal
