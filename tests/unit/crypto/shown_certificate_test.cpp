#include "runtime/crypto/shown_certificate.hpp"

#include "runtime/crypto/cluster_ca.hpp"
#include "runtime/crypto/pem_files.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>

#include <algorithm>
#include <filesystem>
#include <ranges>

using namespace dunlin;
using namespace std::chrono_literals;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Optional;

namespace {

struct ShownCertificate : ::testing::Test {
  ShownCertificate() {
    char pattern[] = "/tmp/dunlin-shown-XXXXXX";
    folder = ::mkdtemp(pattern);
    const auto ca = crypto::cluster_ca::create(folder, "test").value();
    EXPECT_TRUE(ca.write_bundle("s3"));
    EXPECT_TRUE(ca.write_bundle("other"));
  }
  ~ShownCertificate() override { std::filesystem::remove_all(folder); }

  auto trouble(const std::string& certificate, const std::string& key,
               std::chrono::seconds later = 0s) const {
    const auto now = std::chrono::system_clock::now().time_since_epoch() + later;
    return crypto::certificate_trouble(folder + certificate, folder + key,
                                       std::chrono::duration_cast<std::chrono::seconds>(now));
  }

  std::string folder;
};

}  // namespace

TEST_F(ShownCertificate, IsFineWhileItLasts) {
  EXPECT_EQ(trouble("/s3/certificate.pem", "/s3/key.pem"), std::nullopt);
}

TEST_F(ShownCertificate, IsNamedWithItsFileWhenItCannotBeUsed) {
  EXPECT_THAT(trouble("/none.pem", "/s3/key.pem"),
              Optional(EndsWith("/none.pem: there is no such file")));
  EXPECT_THAT(trouble("/s3/key.pem", "/s3/key.pem"), Optional(HasSubstr("holds no certificate")));
  EXPECT_THAT(trouble("/s3/certificate.pem", "/s3/certificate.pem"),
              Optional(HasSubstr("holds no key")));
  EXPECT_THAT(trouble("/s3/certificate.pem", "/other/key.pem"),
              Optional(HasSubstr("does not belong to")));
}

TEST_F(ShownCertificate, IsToldOfAMonthBeforeItEnds) {
  constexpr auto century = 100 * 366 * 24h;
  EXPECT_THAT(trouble("/s3/certificate.pem", "/s3/key.pem", century),
              Optional(HasSubstr(" ended on ")));
  const auto days = std::views::iota(0, 100 * 366);
  const auto day = *std::ranges::partition_point(
      days, [&](int one) { return !trouble("/s3/certificate.pem", "/s3/key.pem", one * 24h); });
  EXPECT_THAT(trouble("/s3/certificate.pem", "/s3/key.pem", day * 24h),
              Optional(HasSubstr(" ends on ")));
  EXPECT_THAT(trouble("/s3/certificate.pem", "/s3/key.pem", (day + 29) * 24h),
              Optional(HasSubstr(" ends on ")));
  EXPECT_THAT(trouble("/s3/certificate.pem", "/s3/key.pem", (day + 31) * 24h),
              Optional(HasSubstr(" ended on ")));
}
