// U3: the verdict on the NFS and S3 calls to a mounted bucket.
#include "apps/scenario/nfs_record.hpp"

#include <gmock/gmock.h>

namespace file_history_test {

using namespace std::chrono_literals;
using dunlin::scenario::finding;
using dunlin::scenario::history;
using testing::AllOf;
using testing::HasSubstr;
using texts = std::vector<std::string>;

/// The top directory has the handle "top".
class FileHistory : public testing::Test {
protected:
  using call = dunlin::scenario::nfs_record::on_reply;

  FileHistory() { end(begin({"mount", "b"}), {file("top")}); }

  static std::string file(const std::string& handle) { return std::string(16, 's') + handle; }

  call begin(const texts& words, std::int64_t client = 1) {
    return nfs.called({client, "/b/", "n1"}, words, now);
  }
  void end(const call& begun, const texts& values = {}, const std::string& status = "OK") {
    begun(status, values, now);
  }
  void create(const std::string& name, const std::string& handle, const std::string& in = "top") {
    end(begin({"open x", file(in), name}), {file(handle)});
  }
  void finds(const std::string& name, const std::string& handle, const std::string& in = "top") {
    end(begin({"look_up", file(in), name}), {file(handle)});
  }
  void misses(const std::string& name) {
    end(begin({"look_up", file("top"), name}), {}, "ERR_NOENT");
  }
  call begin_write(const std::string& handle, std::uint64_t offset, const std::string& bytes) {
    return begin({"write", file(handle), std::to_string(offset), bytes});
  }
  void reads(const std::string& handle, const std::string& bytes, std::uint64_t offset = 0) {
    end(begin({"read", file(handle), std::to_string(offset), "1000"}), {bytes});
  }
  void lists(const texts& names) { end(begin({"list", file("top")}), names); }

  void s3(const std::string& key, bool writes, const history::value& bytes) {
    const auto md5 = bytes ? history::value{calls.keep(*bytes)} : std::nullopt;
    const auto number = calls.called(
        {"/b/" + key, writes ? "write" : "get", writes, writes ? md5 : std::nullopt}, now);
    calls.answered(number, history::outcome::done, writes ? std::nullopt : md5, "200", now, {});
  }

  void s3_lists(const texts& keys) { calls.listed("/b/", keys, "list", calls.in_order(now), now); }

  /// Each client's lease lasts for 10 s after its last lock.
  void locks(std::int64_t client, int offset, int length, const std::string& status = "OK") {
    nfs.locks.renewed(client, now + 10s, now);
    end(begin({"lock", file("F"), std::to_string(offset), std::to_string(length)}, client),
        {file("F")}, status);
  }

  /// Returns the text of all findings.
  std::string findings() const {
    std::string all;
    for (const auto& one : calls.judge(false).findings)
      all += one.text();
    return all;
  }

  history calls;
  dunlin::scenario::nfs_record nfs{calls};
  history::time now = 1s;
};

TEST_F(FileHistory, U3_FindsALostWriteAndShowsOnlyThatFile) {
  create("log", "L");
  create("other", "O");
  end(begin_write("O", 0, "unrelated"));
  end(begin_write("L", 0, "abcdef"));
  end(begin_write("L", 2, "XY"));
  reads("L", "abXYef");
  EXPECT_EQ(calls.judge(false).text(),
            "7 calls on 1 mounted bucket (0 without an answer): linearizable, not all read back");
  reads("L", "abcdef");
  EXPECT_THAT(findings(), AllOf(HasSubstr("write /b/log, 2 bytes from 2"), HasSubstr("read /b/log"),
                                Not(HasSubstr("/b/other"))));
}

TEST_F(FileHistory, KnowsHolesTruncationAndFarOffsets) {
  create("sparse", "S");
  end(begin_write("S", 0, "abcdef"));
  end(begin({"truncate", file("S"), "2"}));
  end(begin_write("S", 4, "z"));
  reads("S", std::string("ab\0\0z", 5));
  end(begin_write("S", 1ULL << 50U, "far"));
  reads("S", "ar", (1ULL << 50U) + 1);
  EXPECT_EQ(findings(), "");
  end(begin({"stat", file("S")}), {"REGULAR", "5"});
  EXPECT_THAT(findings(), HasSubstr("stat /b/sparse"));
}

TEST_F(FileHistory, FindsTheOldFileUnderANameThatARenameHasReplaced) {
  create("target", "OLD");
  create("temporary", "NEW");
  end(begin({"rename", file("top"), "temporary", file("top"), "target"}));
  misses("temporary");
  finds("target", "NEW");
  EXPECT_EQ(findings(), "");
  finds("target", "OLD");
  EXPECT_THAT(findings(), HasSubstr("rename /b/temporary to /b/target"));
}

TEST_F(FileHistory, FindsAListingThatLacksANameOrInventsOne) {
  create("kept", "K");
  lists({"kept"});
  EXPECT_EQ(findings(), "");
  lists({"ghost"});
  EXPECT_EQ(calls.judge(false).findings.size(), 2U);
}

TEST_F(FileHistory, DoesNotJudgeAListingDuringWhichANameChanges) {
  create("a", "A");
  const auto listing = begin({"list", file("top")});
  end(begin({"rename", file("top"), "a", file("top"), "z"}));
  end(listing, {"a", "z"});
  EXPECT_EQ(findings(), "");
}

TEST_F(FileHistory, LetsAWriteWithoutAnAnswerTakeEffectLateButOnlyOnce) {
  create("f", "F");
  for (int number = 0; number < 30; ++number)
    end(begin_write("F", 0, "u" + std::to_string(10 + number)), {}, "no answer");
  for (const auto* seen : {"", "u30", "u12", "u39", "u10"})
    reads("F", seen);
  EXPECT_EQ(findings(), "");
  reads("F", "u12");
  EXPECT_FALSE(calls.judge(false, 1000).findings.empty());
}

TEST_F(FileHistory, ResolvesRacesOnManyFilesThatAreReadOnlyAtTheEnd) {
  for (int number = 0; number < 300; ++number) {
    const auto name = std::to_string(number);
    create(name, name);
    const auto one = begin_write(name, 0, "one"), two = begin_write(name, 0, "two");
    end(one);
    end(two);
  }
  for (int number = 0; number < 300; ++number)
    reads(std::to_string(number), number % 2 == 0 ? "one" : "two");
  EXPECT_EQ(findings(), "");
}

TEST_F(FileHistory, JudgesBothProtocolsTogether) {
  s3("deep/key", true, "uploaded");
  finds("deep", "D");
  finds("key", "K", "D");
  end(begin({"link", file("K"), file("top"), "link"}));
  end(begin_write("K", 0, "U"));
  s3("link", false, "Uploaded");
  s3("deep/key", true, std::nullopt);
  misses("deep");
  lists({"link"});
  EXPECT_EQ(findings(), "");
  s3("link", false, "uploaded");
  EXPECT_THAT(findings(), HasSubstr("/b/link: get"));
}

TEST_F(FileHistory, FindsADirectoryThatIsLostWithItsFiles) {
  s3("deep/key", true, "uploaded");
  misses("deep");
  EXPECT_THAT(findings(), HasSubstr("look_up /b/deep"));
}

TEST_F(FileHistory, IgnoresWhatLiesInSnapshots) {
  create("f", "F");
  finds(".snapshot", "SNAPSHOTS");
  finds("monday", "MONDAY", "SNAPSHOTS");
  finds("gone", "GONE", "MONDAY");
  reads("GONE", "old");
  s3(".snapshot/monday/gone", false, "old");
  EXPECT_EQ(findings(), "");
}

TEST_F(FileHistory, U3_SaysThatItJudgedNothingAndWhy) {
  EXPECT_EQ(calls.judge(false).text(), "no read or write was judged");
  create("f", "F");
  EXPECT_EQ(calls.judge(true).text(),
            "no read or write was judged; the mounted bucket /b/ not judged (not created by "
            "`file_bucket` in this run)");
  calls.leave_out("/b/copy", "changed by `request`");
  EXPECT_THAT(calls.judge(false).text(), HasSubstr("/b/ not judged (changed by `request`)"));
}

TEST_F(FileHistory, X5_FindsTwoHoldersOfOneByte) {
  create("file", "F");
  locks(1, 0, 10);
  locks(2, 10, 10);
  locks(2, 5, 1, "ERR_DENIED");
  end(begin({"unlock", file("F"), "0", "10"}));
  locks(2, 5, 1);
  now += 11s;  // the second client may have lost its locks
  locks(1, 15, 1);
  EXPECT_EQ(findings(), "");
  EXPECT_THAT(calls.judge(false).text(), HasSubstr("5 lock requests judged"));
  locks(3, 12, 4);
  EXPECT_THAT(findings(), AllOf(HasSubstr("lock /b/file, bytes 15 to 15, by client 1"),
                                HasSubstr("bytes 12 to 15, by client 3")));
}

TEST_F(FileHistory, X5_FindsADenialWithoutAHolder) {
  create("file", "F");
  locks(1, 0, 10, "no answer");
  locks(2, 0, 1, "ERR_DENIED");
  locks(1, 20, 10);
  const auto closing = begin({"close", file("F")});
  locks(2, 20, 1, "ERR_DENIED");
  end(closing);
  EXPECT_EQ(findings(), "");
  locks(2, 20, 1, "ERR_DENIED");
  EXPECT_THAT(findings(), HasSubstr("DENIED, although no other client"));
}

TEST_F(FileHistory, X5_FindsADirectoryThatMovesIntoItself) {
  end(begin({"mkdir", file("top"), "a"}), {file("A")});
  end(begin({"mkdir", file("A"), "b"}), {file("B")});
  end(begin({"rename", file("top"), "a", file("B"), "a"}));
  EXPECT_THAT(findings(), HasSubstr("rename /b/a to /b/a/b/a"));
}

TEST_F(FileHistory, X5_FindsAFileThatAnS3ListingLacks) {
  create("one", "1");
  s3_lists({"one"});
  create("two", "2");
  s3_lists({"one", "two"});
  EXPECT_EQ(findings(), "");
  create("three", "3");
  s3_lists({"one", "two"});
  EXPECT_THAT(findings(), HasSubstr("/b/three: list: not listed"));
}

TEST_F(FileHistory, X5_ACacheMayLackAWriteUntilItsBoundAfterTheClose) {
  const auto hits_nothing = [this] {
    calls.answered(calls.called({"/b/file", "get"}, now), history::outcome::done, {}, "", now, 2s);
  };
  create("file", "F");
  now += 10s;
  hits_nothing();
  end(begin({"close", file("F")}));
  now += 1s;
  hits_nothing();
  EXPECT_EQ(findings(), "");
  now += 2s;
  hits_nothing();
  EXPECT_THAT(findings(), HasSubstr("/b/file: get"));
}

}  // namespace file_history_test
