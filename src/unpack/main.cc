// panal-unpack handles untrusted archives and network responses in a separate, sandboxed process. It cannot
// read or write outside DIR or TREE, whatever an archive, a container or a registry contains.
//
// Images and layers:
//   archive DIR             Extracts the image archive on stdin to DIR/<n>; prints a JSON line per file.
//   blob FILE               Stores stdin as FILE; prints its digest and size.
//   layer BLOB DIGEST DIR   Extracts a layer into DIR; prints progress, then the diff ID and size.
//   hashed-layer BLOB DIGEST DIR
//                           Like layer, but trusts DIGEST, which archive or blob has just printed for BLOB.
//   store BLOB DIR          Stores the layer on stdin as BLOB and extracts it into DIR.
//   pack DIR                Writes a tar of the files below DIR that the JSON lines on stdin list.
//   populate ROOT PATH DIR  Copies the directory PATH of the file system ROOT into the empty volume DIR.
//
// Container files, where TREE is a TreeJob (image/tree_job.h):
//   stat TREE PATH          Prints the path's stat as a JSON line.
//   get TREE PATH           Prints the stat, then a tar of the path.
//   put TREE PATH           Extracts the tar on stdin into the directory PATH.
//   export TREE             Writes a tar of the whole root.
//   upper TREE              Writes the overlayfs upper directory `root` as a layer.
//   changes TREE            Lists the changes of `root` against `layers` in the Engine API's format.
//
// COPY, ADD and WORKDIR, with a CopyJob (image/copy_job.h) on stdin:
//   digest TREE             Prints the content digest of the sources.
//   copy TREE               Writes the resulting layer.
//
// Cluster volumes, where JOB is a VolumeJob (filetree/volume_job.h):
//   volume send|receive JOB Runs one end of a replication stream on stdin and stdout.
//   volume recover|detach JOB
//                           Completes a replica's interrupted update; detach then forgets its version.
//   volume backup JOB       Writes a tar.zst of the tree.
//   volume backup-file JOB  Writes that to the target file, and verifies it.
//   volume backup-label JOB Reports the label of the target file.
//   volume check JOB        Verifies the tar on stdin.
//   volume restore JOB      Extracts the tar on stdin into the empty target directory.
//   volume copy JOB         Copies the tree into the empty target directory.
//
// HTTP, with a FetchJob (image/fetch_job.h) on stdin:
//   fetch                   Prints progress lines, then the response.
//
// DNS-01 challenges, with a DnsScriptJob (io/dns_script.h) on stdin:
//   dns-script              Creates or removes a TXT record with acme.sh; prints the script's errors.
//
// Off-site backups, with a ResticJob (io/backup_host.h) of SIZE bytes at the start of stdin:
//   restic SIZE RESTIC SSH  Runs the program RESTIC, which gets the rest of stdin. SSH may be empty.
//
// Backups and checkpoints, where JOB is a LocalCopyJob (io/backup_host.h):
//   local-copy JOB          Creates or updates the copy; prints the size of the files that it has passed.
//
// The exit status is 2 for invalid input, 3 for a missing path, 4 for a read-only path and 1 otherwise.
#include <locale.h>
#include <sys/stat.h>

#include <cstdio>
#include <exception>
#include <string>
#include <vector>

#include "base/json.h"
#include "unpack/commands.h"

namespace panal {
namespace {

Result<> run_on_tree(auto command, const std::string& tree, const auto&... path) {
  TRY(const auto job, decode_json<TreeJob>(tree));
  return command(job, path...);
}

Result<> run(const std::vector<std::string>& args) {
  const std::string command = args.empty() ? "" : args[0];
  const size_t arg_count = args.size();
  if (command == "archive" && arg_count == 2) return extract_image_archive(args[1]);
  if (command == "blob" && arg_count == 2) return save_blob(args[1]);
  if (command == "layer" && arg_count == 4) return unpack_layer(args[1], args[2], args[3]);
  if (command == "hashed-layer" && arg_count == 4)
    return unpack_layer(args[1], args[2], args[3], BlobDigest::kVerified);
  if (command == "store" && arg_count == 3) return store_layer(args[1], args[2]);
  if (command == "pack" && arg_count == 2) return write_image_archive(args[1]);
  if (command == "populate" && arg_count == 4) return populate_volume(args[1], args[2], args[3]);
  if (command == "fetch" && arg_count == 1) return fetch();
  if (command == "dns-script" && arg_count == 1) return run_dns_script();
  if (command == "restic" && arg_count == 4) return run_restic(args[1], args[2], args[3]);
  if (command == "local-copy" && arg_count == 2) return update_local_copy(args[1]);
  if (command == "volume" && arg_count == 3) return run_volume_command(args[1], args[2]);
  if (command == "stat" && arg_count == 3) return run_on_tree(stat_path, args[1], args[2]);
  if (command == "get" && arg_count == 3) return run_on_tree(get_path, args[1], args[2]);
  if (command == "put" && arg_count == 3) return run_on_tree(put_path, args[1], args[2]);
  if (command == "export" && arg_count == 2) return run_on_tree(export_root, args[1]);
  if (command == "upper" && arg_count == 2) return run_on_tree(archive_upper_dir, args[1]);
  if (command == "changes" && arg_count == 2) return run_on_tree(print_changes, args[1]);
  if (command == "digest" && arg_count == 2) return run_on_tree(digest_sources, args[1]);
  if (command == "copy" && arg_count == 2) return run_on_tree(copy_sources, args[1]);
  return fail(
      Code::kInternal,
      "usage: panal-unpack archive DIR | blob FILE | layer|hashed-layer BLOB DIGEST DIR | store BLOB DIR | "
      "pack DIR | populate ROOT PATH DIR | stat|get|put TREE PATH | "
      "export|upper|changes|digest|copy TREE | volume COMMAND JOB | fetch | restic SIZE RESTIC SSH | "
      "local-copy JOB | dns-script");
}

int exit_status(Code code) {
  switch (code) {
    case Code::kInvalid:
      return 2;
    case Code::kNotFound:
      return 3;
    case Code::kForbidden:
      return 4;
    default:
      return 1;
  }
}

}  // namespace
}  // namespace panal

int main(int argc, char** argv) try {
  using namespace panal;
  ::setlocale(LC_CTYPE, "C.UTF-8");  // in other locales, libarchive marks non-ASCII names as binary
  // Extracted entries must get exactly the modes that the commands request.
  ::umask(0);
  const Result<> result = run({argv + 1, argv + argc});
  if (result) return std::fflush(stdout) == 0 ? 0 : 1;
  std::fprintf(stderr, "%s\n", result.error().message.c_str());
  return exit_status(result.error().code);
} catch (const std::exception& error) {
  std::fprintf(stderr, "%s\n", error.what());
  return 1;
}
