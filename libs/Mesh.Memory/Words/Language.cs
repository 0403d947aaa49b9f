using static Mesh.Memory.Words.WordClass;

namespace Mesh.Memory.Words;

/// <summary>The function words of a language. In a language that is not here every word counts, so only close wordings match.</summary>
internal sealed class Language
{
    private static readonly Asks[] QuestionOrder = [Asks.Anything, Asks.Person, Asks.Place, Asks.Time, Asks.Amount, Asks.Reason, Asks.Manner];

    private readonly Dictionary<string, Word> _words = [];

    /// <param name="questions">The words for what, who, where, when, how much, why and how, with a bar between these groups.</param>
    private Language(string questions, string negations, string articles, string others)
    {
        With(Negation, negations).With(Article, articles).With(Preposition, others);
        foreach (var (words, asks) in questions.Split('|').Zip(QuestionOrder))
            With(Question, words, asks);
    }

    public static Language English { get; } = new Language(
            "what which whats|who whom whose|where|when how_soon how_early how_late|how_much how_many|why|how", "not no never without except nobody none neither nor", "the a an",
            "of for in on at to from by with into onto about as than and or but if that this these those there here up out off down over under behind per via within through "
            + "during since until so then any some each every all")
        .With(Question, "how_long", Asks.Duration).With(Question, "how_often how_frequently", Asks.Frequency | Asks.Time)
        .With(Auxiliary, "is are am was were be been being do does did has have had can could will would shall should may might must")
        .With(Pronoun, "i you we they he she it me us them him someone somebody anyone anybody something").With(Possessive, "my your our their his her its")
        .With(Filler, "please hi hello hey thanks thank_you ok okay sorry again just exactly actually really kindly tell_me remind_me quick_question s");

    /// <summary>Chinese and Japanese, which have no spaces.</summary>
    public static Language Unspaced { get; } = new Language(
            "什么 什麼 哪个 哪個 何 どの どれ|谁 誰 だれ|哪里 哪裡 哪儿 哪 どこ|什么时候 何时 几点 何時 いつ|多少 几 幾 いくら いくつ|为什么 為什麼 なぜ どうして|怎么 怎麼 如何 どう",
            "不 没 沒 无 無 非 ない ません", "的 个 個", "是 在 有 了 这 這 那 我 你 们 們")
        .With(Filler, "请问 請問 请 請 告诉我 你好 谢谢 吗 嗎 呢 教えて ください ですか です");

    private static Language[] All { get; } =
    [
        English,
        Unspaced,
        new("was welche welcher welches welchen welchem|wer wen wem|wo|wann|wie_viel wie_viele wieviel|warum wieso|wie", "nicht kein keine keinen nie ohne",
            "der die das den dem des ein eine einen einem einer",
            "ist sind hat haben wird kann ich wir du ihr sie es man mir in im an am auf für von vom zu zum zur mit bei um und bitte unser unsere unserem unseren euer eure"),
        new("que qu quel quelle quels quelles quoi|qui|où|quand|combien|pourquoi|comment", "pas jamais sans aucun", "le la les l un une",
            "est sont a ont ce se je j nous vous il elle on t de d du des à au aux en dans pour sur avec et notre votre"),
        new("qué cuál cuáles|quién quiénes|dónde|cuándo qué_hora|cuánto cuánta cuántos cuántas|por_qué|cómo", "no nunca sin", "el la los las un una",
            "es son está están hay tiene se me que de del a al en para por con y su nuestro nuestra"),
        new("che cosa quale qual quali|chi|dove dov|quando|quanto quanta quanti quante|perché|come", "non mai senza", "il lo la i gli le l un una",
            "è sono ha si mi di del della dell a al alla in nel per con e nostro nostra"),
        new("que qual quais|quem|onde|quando|quanto quanta quantos quantas|por_que|como", "não nunca sem", "o a os as um uma",
            "é são está tem se de do da dos das em no na para por com e nosso nossa"),
        new("что какой какая какое какие каком|кто|где|когда|сколько|почему зачем|как", "не нет без никогда", "", "в во на у с к о по за из для и ли я мы вы мне пожалуйста"),
        new("무엇 무엇입니까 뭐 뭐예요 어느|누구 누가 누구입니까|어디 어디에 어디입니까|언제 언제입니까|몇 얼마 얼마입니까 얼마예요|왜|어떻게", "안 못", "", "좀 있습니까 있어요 있나요"),
    ];

    /// <summary>The one that knows most of these words. English wins a tie.</summary>
    public static Language Of(List<string> words) => All.MaxBy(language => words.Count(language._words.ContainsKey))!;

    /// <param name="text">Two words are joined by an underscore.</param>
    public bool TryGet(string text, out Word word) => _words.TryGetValue(text, out word);

    private Language With(WordClass wordClass, string words, Asks asks = Asks.Anything)
    {
        foreach (var word in words.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            _words[word] = new(word, word, wordClass, asks);
        return this;
    }
}
