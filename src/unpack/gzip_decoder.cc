#include "unpack/gzip_decoder.h"

#include <dlfcn.h>
#include <isa-l/igzip_lib.h>

#include <optional>

#include "base/check.h"
#include "unpack/read_buffer.h"

namespace panal {
namespace {

// The arm64 decoder of Debian 12 and 13 ends some valid streams early:
// https://github.com/intel/isa-l/issues/316
#ifdef __x86_64__
constexpr bool kIsalIsReliable = true;
#else
constexpr bool kIsalIsReliable = false;
#endif

struct IsalLibrary {
  decltype(&isal_inflate_init) init = nullptr;
  decltype(&isal_inflate_reset) reset = nullptr;
  decltype(&isal_read_gzip_header) read_header = nullptr;
  decltype(&isal_inflate) inflate = nullptr;
};

std::optional<IsalLibrary> open_isal() {
  void* handle = kIsalIsReliable ? ::dlopen("libisal.so.2", RTLD_NOW | RTLD_LOCAL) : nullptr;
  if (!handle) return std::nullopt;
  const auto resolve = [handle]<class Function>(Function& function, const char* name) {
    function = reinterpret_cast<Function>(::dlsym(handle, name));
    return function != nullptr;
  };
  IsalLibrary library;
  const bool is_complete =
      resolve(library.init, "isal_inflate_init") && resolve(library.reset, "isal_inflate_reset") &&
      resolve(library.read_header, "isal_read_gzip_header") && resolve(library.inflate, "isal_inflate");
  return is_complete ? std::optional(library) : std::nullopt;
}

const std::optional<IsalLibrary>& isal_library() {
  static const std::optional<IsalLibrary> library = open_isal();
  return library;
}

}  // namespace

struct GzipDecoder::State {
  ReadBuffer output;
  IsalLibrary isal;
  inflate_state stream;
};

bool GzipDecoder::load_library() { return isal_library().has_value(); }

GzipDecoder::GzipDecoder(ReadInput read_input)
    : read_input_(std::move(read_input)), state_(std::make_unique<State>()) {
  const std::optional<IsalLibrary>& library = isal_library();
  CHECK(library.has_value());
  state_->isal = *library;
  state_->isal.init(&state_->stream);
}

GzipDecoder::~GzipDecoder() = default;

// Reads more input if all of it has been consumed. Returns false at the end of the input.
Result<bool> GzipDecoder::refill() {
  inflate_state& stream = state_->stream;
  if (stream.avail_in > 0) return true;
  TRY(const std::string_view input, read_input_());
  if (input.empty()) return false;
  stream.next_in = reinterpret_cast<uint8_t*>(const_cast<char*>(input.data()));
  stream.avail_in = static_cast<uint32_t>(input.size());
  return true;
}

// Consumes the header of the next gzip member, or detects the end of the stream, and advances `phase_`.
// isal_inflate() can skip a header itself, but only if the header is not split between two reads.
Result<> GzipDecoder::read_header() {
  inflate_state& stream = state_->stream;
  state_->isal.reset(&stream);
  // With this flag, isal_inflate() expects no header but verifies the checksum in the trailer.
  stream.crc_flag = ISAL_GZIP_NO_HDR_VER;
  isal_gzip_header header{};
  int code = ISAL_END_INPUT;
  while (code == ISAL_END_INPUT) {
    TRY(const bool has_input, refill());
    if (!has_input) break;
    code = state_->isal.read_header(&stream, &header);
  }

  // After the first member, the end of the input or bytes that are not a header end the stream without an
  // error.
  if (code == ISAL_DECOMP_OK)
    phase_ = Phase::kData;
  else if (phase_ == Phase::kNextHeader && code != ISAL_INCORRECT_CHECKSUM)
    phase_ = Phase::kEnd;
  else
    return fail(Code::kInvalid, code == ISAL_END_INPUT ? "truncated gzip input" : "gzip: invalid header");
  return {};
}

// Decompresses what is available of the current member, which may be nothing.
Result<std::string_view> GzipDecoder::read_data() {
  inflate_state& stream = state_->stream;
  ReadBuffer& output = state_->output;
  TRY(const bool has_input, refill());
  stream.next_out = reinterpret_cast<uint8_t*>(output.data());
  stream.avail_out = static_cast<uint32_t>(output.size());
  const int code = state_->isal.inflate(&stream);
  if (code == ISAL_INCORRECT_CHECKSUM) return fail(Code::kInvalid, "gzip: invalid checksum");
  if (code != ISAL_DECOMP_OK) return fail(Code::kInvalid, "gzip decompression failed");

  const size_t size = output.size() - stream.avail_out;
  if (stream.block_state == ISAL_BLOCK_FINISH)
    phase_ = Phase::kNextHeader;
  else if (size == 0 && !has_input)
    return fail(Code::kInvalid, "truncated gzip input");
  return std::string_view(output.data(), size);
}

Result<std::string_view> GzipDecoder::read() {
  while (phase_ != Phase::kEnd) {
    if (phase_ != Phase::kData) {
      TRYV(read_header());
      continue;
    }
    TRY(const std::string_view data, read_data());
    if (!data.empty()) return data;
  }
  return std::string_view();
}

}  // namespace panal
