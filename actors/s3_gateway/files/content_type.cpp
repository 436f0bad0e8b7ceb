#include "actors/s3_gateway/files/content_type.hpp"

#include "actors/s3_gateway/target.hpp"

#include <functional>
#include <map>

namespace dunlin::s3 {

std::string_view content_type_by_name(std::string_view key) {
  // clang-format off
  static const std::map<std::string_view, std::string_view, std::less<>> types{
      {".html", "text/html"}, {".htm", "text/html"}, {".css", "text/css"},
      {".js", "text/javascript"}, {".mjs", "text/javascript"}, {".txt", "text/plain"},
      {".md", "text/markdown"}, {".csv", "text/csv"}, {".tsv", "text/tab-separated-values"},
      {".ics", "text/calendar"}, {".vtt", "text/vtt"},
      {".json", "application/json"}, {".xml", "application/xml"}, {".yaml", "application/yaml"},
      {".yml", "application/yaml"}, {".xhtml", "application/xhtml+xml"},
      {".atom", "application/atom+xml"}, {".webmanifest", "application/manifest+json"},
      {".wasm", "application/wasm"}, {".pdf", "application/pdf"}, {".epub", "application/epub+zip"},
      {".zip", "application/zip"}, {".gz", "application/gzip"}, {".zst", "application/zstd"},
      {".tar", "application/x-tar"}, {".m3u8", "application/vnd.apple.mpegurl"},
      {".docx", "application/vnd.openxmlformats-officedocument.wordprocessingml.document"},
      {".xlsx", "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"},
      {".pptx", "application/vnd.openxmlformats-officedocument.presentationml.presentation"},
      {".png", "image/png"}, {".jpg", "image/jpeg"}, {".jpeg", "image/jpeg"}, {".gif", "image/gif"},
      {".webp", "image/webp"}, {".avif", "image/avif"}, {".svg", "image/svg+xml"},
      {".ico", "image/vnd.microsoft.icon"}, {".tif", "image/tiff"}, {".tiff", "image/tiff"},
      {".mp3", "audio/mpeg"}, {".m4a", "audio/mp4"}, {".ogg", "audio/ogg"}, {".flac", "audio/flac"},
      {".wav", "audio/wav"}, {".mp4", "video/mp4"}, {".webm", "video/webm"},
      {".mov", "video/quicktime"}, {".woff", "font/woff"}, {".woff2", "font/woff2"},
      {".ttf", "font/ttf"}, {".otf", "font/otf"}};
  // clang-format on
  const auto dot = key.rfind('.');
  if (dot == std::string_view::npos) return {};
  const auto found = types.find(lower(key.substr(dot)));
  return found == types.end() ? std::string_view() : found->second;
}

}  // namespace dunlin::s3
