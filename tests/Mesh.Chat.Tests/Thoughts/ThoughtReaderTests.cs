using System.Text;
using Mesh.Chat.Thoughts;
using Mesh.Templates;

namespace Mesh.Chat.Tests.Thoughts;

public sealed class ThoughtReaderTests
{
    private static readonly MarkTokens Marks = new(TinyModel.Tokenizer, new("<think>", "</think>"));

    [Theory]
    [InlineData("<think>Hm.</think>Yes.", "Hm.", "Yes.")]
    [InlineData("\n<think>\n\nHm, a < b,\n and Köln. \n</think> \n\nYes. \n", "Hm, a < b,\n and Köln.", "Yes. \n")]
    [InlineData("<think>\n\n</think>\n\nYes.", "", "Yes.")]
    [InlineData("<think>Hm.</think>Yes, <think>no</think>.", "Hm.", "Yes, <think>no</think>.")]
    [InlineData("  Yes, <think>no</think>.", "", "  Yes, <think>no</think>.")]
    [InlineData(" <thing>", "", " <thing>")]
    [InlineData(" <th", "", " <th")]
    [InlineData("<think>Hm", "Hm", "")]
    [InlineData("", "", "")]
    public void A_thought_is_parted_from_its_answer_however_the_tokens_split(string text, string thought, string answer)
    {
        Assert.Equal((thought, answer), Read(new(Marks, IsOpen: false), TinyModel.Tokenizer.Encode(text)));
        Assert.Equal((thought, answer), Read(new(Marks, IsOpen: false), [.. text.EnumerateRunes().SelectMany(rune => TinyModel.Tokenizer.Encode(rune.ToString()))]));
    }

    [Fact]
    public void An_answer_may_begin_inside_of_a_thought() =>
        Assert.Equal(("Hm.", "Yes."), Read(new(Marks, IsOpen: true), TinyModel.Tokenizer.Encode("\nHm.\n</think>\nYes.")));

    [Fact]
    public void Marks_may_be_control_tokens()
    {
        var tokenizer = TinyModel.Tokenizer;
        var marks = new MarkTokens(tokenizer, new ThoughtMarks("<|im_start|>thought", "<|im_end|>"));
        Assert.Equal(("Hm.", "Yes."), Read(new(marks, IsOpen: false), tokenizer.Encode("<|im_start|>thought\nHm.<|im_end|>Yes.", parseSpecial: true)));
        Assert.Equal(("", "other"), Read(new(marks, IsOpen: false), tokenizer.Encode("<|im_start|>other", parseSpecial: true)));
        Assert.True(marks.IsOpenBehind(tokenizer.Encode("Hi<|im_end|><|im_start|>thought\n", parseSpecial: true)));
        Assert.False(marks.IsOpenBehind(tokenizer.Encode("Hi<|im_end|><|im_start|>thought<|im_end|>", parseSpecial: true)));
    }

    [Fact]
    public void An_answer_without_a_thought_may_have_a_mark_too()
    {
        var tokenizer = TinyModel.Tokenizer;
        var marks = new MarkTokens(tokenizer, new ThoughtMarks("<|im_start|>thought", "<|im_end|><|im_start|>final") { Answer = "<|im_start|>final" });
        Assert.Equal(("", "Yes."), Read(new(marks, IsOpen: false), tokenizer.Encode("<|im_start|>final Yes.", parseSpecial: true)));
        Assert.Equal(("Hm.", "Yes."), Read(new(marks, IsOpen: false), tokenizer.Encode("<|im_start|>thought Hm.<|im_end|><|im_start|>final Yes.", parseSpecial: true)));
    }

    [Fact]
    public void Tokens_of_the_thought_are_counted_with_its_marks()
    {
        var reader = new ThoughtReader(new(Marks, IsOpen: false));
        var thought = TinyModel.Tokenizer.Encode("<think>Hm.</think>");
        foreach (var token in thought.Concat(TinyModel.Tokenizer.Encode("\nYes, and more.")))
            if (!reader.IsOver)
                reader.Append(token);
        Assert.Equal(thought.Length, reader.TokenCount);
    }

    private static (string Thought, string Answer) Read(ThoughtStart start, int[] tokens)
    {
        var reader = new ThoughtReader(start);
        var (thought, answer) = (new List<byte>(), new List<byte>());
        foreach (var token in tokens)
        {
            answer.AddRange(reader.IsOver ? TinyModel.Tokenizer.Piece(token) : reader.Append(token));
            thought.AddRange(reader.Text);
            reader.Take();
        }
        if (!reader.IsOver)
            answer.AddRange(reader.Finish());
        return (Encoding.UTF8.GetString([.. thought]), Encoding.UTF8.GetString([.. answer]));
    }
}
