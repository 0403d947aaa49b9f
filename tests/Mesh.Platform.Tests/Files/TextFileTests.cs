using System.Text;
using Mesh.Platform.Files;
using Mesh.Testing;

namespace Mesh.Platform.Tests.Files;

public sealed class TextFileTests
{
    private const string Text = "{\n  \"name\": \"Größe 回\"\n}\n";

    /// <summary>As people save them: editors, PowerShell's &gt;, old Macs.</summary>
    public static TheoryData<string, Encoding, string> Saved => new()
    {
        { "UTF-8", new UTF8Encoding(false), "\n" }, { "UTF-8 with a mark", new UTF8Encoding(true), "\r\n" },
        { "UTF-16", new UnicodeEncoding(false, true), "\r\n" }, { "UTF-16 BE", new UnicodeEncoding(true, true), "\r" },
        { "UTF-32", new UTF32Encoding(false, true), "\r\n" },
    };

    [Fact]
    public void A_file_can_be_read_while_it_is_held_as_by_a_rename()
    {
        using var folder = new TemporaryFolder();
        var path = folder.Write("held.json", Text);
        // On Windows, both take the right to delete it.
        using var held = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete, FileOptions.DeleteOnClose);
        Assert.Equal(Text, TextFile.Read(path));
    }

    [Fact]
    public void A_folder_in_place_of_a_file_is_called_one()
    {
        using var folder = new TemporaryFolder();
        Assert.Equal($"{folder.Path} is a folder; it must be a file.", Assert.Throws<UnreadableFileException>(() => TextFile.Read(folder.Path)).Message);
        Assert.Throws<UnreadableFileException>(() => TextFile.Read(""));
    }

    [Theory, MemberData(nameof(Saved))]
    public void Text_is_the_same_however_it_was_saved(string name, Encoding encoding, string lineEnd)
    {
        using var folder = new TemporaryFolder();
        var file = Path.Combine(folder.Path, "saved.json");
        File.WriteAllText(file, Text.ReplaceLineEndings(lineEnd), encoding);
        Assert.True(Text == TextFile.Read(file), name);
        Assert.Equal(["{", "  \"name\": \"Größe 回\"", "}"], TextFile.ReadLines(file));
    }

    /// <summary>Each character stands for one byte.</summary>
    [Theory]
    [InlineData("eins\r\nGröße\n", "line 2 has bytes of another encoding")]
    [InlineData("ï»¿eins\nGröße\n", "line 2 has bytes of another encoding")]
    [InlineData("ÿþa\0\n\0b", "line 2 has bytes of another encoding")]
    [InlineData("a\0b\0", "line 1 has a zero byte")]
    public void An_encoding_is_not_guessed(string bytes, string cause) => Assert.Equal($"cat.json is not in UTF-8: {cause}. Save it as UTF-8.",
        Assert.Throws<InvalidDataException>(() => TextFile.Decode(Encoding.Latin1.GetBytes(bytes), "cat.json")).Message);

    [Fact]
    public void A_saved_replacement_character_and_the_zeros_of_a_crash_are_passed_on() =>
        Assert.Equal("a\ufffd\n\0\0\0", TextFile.Decode("a\ufffd\n\0\0\0"u8, "answers.jsonl"));

    [Fact]
    public void What_is_too_large_is_not_read() =>
        Assert.Equal("standard input is too large: at most 1 KiB are read.", Assert.Throws<InvalidDataException>(() => TextFile.Read(new MemoryStream(new byte[2000]), "standard input", 1024)).Message);

    [Theory]
    [InlineData("a  \n\nb")]
    [InlineData("\na\n\t\nb\n\n\n")]
    public void Blanks_at_ends_are_no_part_of_a_note(string text) => Assert.Equal("a\n\nb\n", TextFile.Tidy(text));

    [Fact]
    public void An_empty_file_has_no_line()
    {
        using var folder = new TemporaryFolder();
        var file = Path.Combine(folder.Path, "empty");
        File.WriteAllText(file, "");
        Assert.Empty(TextFile.ReadLines(file));
    }
}
