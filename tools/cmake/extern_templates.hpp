/// Part of every precompiled header. Under C++23, <chrono> and <ostream> make each unit instantiate
/// all of std::format, which takes a twelfth of the build. Dunlin formats with fmt, so the
/// instances that libstdc++ exports for C++20 are enough.
#pragma once

#include <format>

#if _GLIBCXX_RELEASE == 16
namespace std::__format {
extern template _Sink_iter<char> __do_vformat_to<char, 1>(_Sink_iter<char>, string_view,
                                                          format_context&);
extern template _Sink_iter<wchar_t> __do_vformat_to<wchar_t, 1>(_Sink_iter<wchar_t>, wstring_view,
                                                                wformat_context&);
}  // namespace std::__format
#endif
