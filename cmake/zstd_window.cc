// libarchive has no option for the window size of its zstd decoder, which accepts only 128 MiB by default.
// The linker therefore redirects the call with which libarchive creates the decoder to this function.
#include <zstd.h>

// NOLINTNEXTLINE(bugprone-reserved-identifier): the linker requires this name.
extern "C" ZSTD_DStream* __wrap_ZSTD_createDStream() {
  constexpr int kMaxWindowLog = 29;  // 512 MiB, as in Docker
  ZSTD_DCtx* decoder = ZSTD_createDCtx();
  if (decoder) ZSTD_DCtx_setParameter(decoder, ZSTD_d_windowLogMax, kMaxWindowLog);
  return decoder;
}
