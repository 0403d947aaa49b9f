using Mesh.Contracts.Documents;
using Mesh.Documents.Search;

namespace Mesh.Documents.Tests.Search;

public sealed class PassageIndexTests
{
    private static readonly Passage[] All =
    [
        .. new[]
        {
            "Travel costs are refunded within ten days.", "Der Reisekostenantrag geht an die Buchhaltung.",
                "Библиотека закрывается в восемь часов.",
            "图书馆晚上八点关门。", "会議室は三階にあります。", "ห้องสมุดปิดเวลาสองทุ่ม", "تُغْلَقُ المكتبة في الساعة الثامنة.", "पुस्तकालय आठ बजे बंद होता है।",
            "도서관은 여덟 시에 문을 닫습니다.", "Η βιβλιοθήκη κλείνει στις οκτώ.", "Kütüphanenin kapısı İstanbul yönündedir.", "Thư viện đóng cửa lúc tám giờ.",
            "The ﬁnal of\u00ADfice is in room ４７１１.", "Le résumé est prêt.", "Room 4712 has the max_retry_count.",
        }.Select(text => new Passage(text, 0, "")),
    ];

    [Theory]
    [InlineData("refund", 0), InlineData("Reisekosten", 1), InlineData("ANTRAG", 1), InlineData("часы библиотеки", 2), InlineData("图书馆几点关门？", 3)]
    [InlineData("会議室はどこですか", 4), InlineData("ห้องสมุดปิดกี่โมง", 5), InlineData("متى تغلق مكتبة", 6), InlineData("पुस्तकालयों", 7), InlineData("도서관이", 8)]
    [InlineData("ΒΙΒΛΙΟΘΗΚΗΣ", 9), InlineData("kutuphane", 10), InlineData("istanbul", 10), InlineData("thu vien", 11), InlineData("final office", 12)]
    [InlineData("room 4711", 12), InlineData("room ٤٧١٢", 14), InlineData("re\u0301sume\u0301", 13), InlineData("resume", 13), InlineData("retry count", 14)]
    public void A_question_finds_its_passage_in_any_script_and_in_other_forms_of_its_words(string question, int place) =>
        Assert.Equal(place, PassageIndex.Rank(All, question)[0]);

    [Theory, InlineData(""), InlineData("?! 😀"), InlineData("4713"), InlineData("\u0301\uDC00")]
    public void A_question_with_nothing_in_common_finds_nothing(string question) => Assert.Empty(PassageIndex.Rank(All, question));

    [Fact]
    public void A_passage_is_found_by_its_heading_and_its_file()
    {
        var index = new PassageIndex();
        index.Add("hr/leave.pdf", new("Thirty days.", 1, ""));
        index.Add("rules.md", new("Ten days.", 0, "Travel > Trains"));
        Assert.Equal([true, false], index.Score("leave", []).Select(score => score > 0));
        Assert.Equal([false, true], index.Score("trains pdf", []).Select(score => score > 0));
    }

    [Fact]
    public void A_near_vector_outweighs_a_chance_match_but_not_the_words_of_the_question()
    {
        var index = new PassageIndex();
        foreach (var (text,
            vector) in new[] { ("The library closes at eight.", new[] { 1f, 0, 0 }), ("Die Hard is a film.", [0, 1, 0]), ("Other", [0, 0, 1]) })
        {
            index.Add("", new(text, 0, ""));
            index.SetVector(index.Count - 1, PackedVector.Of([vector]));
        }
        Assert.Equal(0, Best("Wann schließt die Bücherei?"));
        Assert.Equal(1, Best("Die Hard film"));

        int Best(string question) => index.Score(question, [0.7f, 0.3f, 0.1f]).Index().MaxBy(one => one.Item).Index;
    }

    [Fact]
    public void Terms_beyond_the_limit_of_the_vocabulary_are_still_found()
    {
        var (index, scores) = (new WordIndex(maxTerms: 100), new float[300]);
        for (var i = 0; i < scores.Length; i++)
            index.Add($"{i}");
        for (var i = 0; i < scores.Length; i++)
        {
            index.Score($"{i}", scores);
            Assert.Equal((true, scores.Max()), (scores[i] > 0, scores[i]));
        }
    }

    [Fact]
    public void Any_characters_give_scores_from_0_to_1()
    {
        char[] letters = ['a', ' ', '字', 'ก', '\u0E34', '\u0301', '\uD840', '\uDC00', '\uD83D', '1', 'ﷺ', '\u200D', '한'];
        for (var seed = 0; seed < 100; seed++)
        {
            var (random, index) = (new Random(seed), new PassageIndex());
            string Text() => string.Concat(random.GetItems(letters, 30).Select(letter => new string(letter, random.Next(10) == 0 ? 80 : 1)));
            for (var i = 0; i < 5; i++)
                index.Add("", new(Text(), 0, ""));
            Assert.All(index.Score(Text(), []), score => Assert.InRange(score, 0, 1));
        }
    }
}
