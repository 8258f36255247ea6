// The compiled part of {fmt} 9. Debian has no static library of it.
#include <fmt/format-inl.h>

// The library's headers declare these as instantiated elsewhere.
FMT_BEGIN_NAMESPACE
namespace detail {

template void vformat_to<char>(buffer<char>&, string_view, format_args, locale_ref);
template void buffer<char>::append<char>(const char*, const char*);
template thousands_sep_result<char> thousands_sep_impl<char>(locale_ref);
template char decimal_point_impl<char>(locale_ref);
template dragonbox::decimal_fp<float> dragonbox::to_decimal<float>(float) noexcept;
template dragonbox::decimal_fp<double> dragonbox::to_decimal<double>(double) noexcept;

}  // namespace detail
FMT_END_NAMESPACE
