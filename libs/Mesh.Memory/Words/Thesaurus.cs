namespace Mesh.Memory.Words;

/// <summary>Everyday English words with which people ask. It has no words for what they ask about. Commas part the groups of synonyms.</summary>
internal static class Thesaurus
{
    private const string Light = "get got,give gave given,go goes went,come came,take took taken,make made,keep kept,find found,use,need require,want,like,know,say,tell,ask,see,"
        + "look,put,set,run,work,hold held,sit,stand,happen,exist,include,contain,offer,provide,apply,belong,allow,reach,show,remember,recall,forget forgot,wonder,help,explain,"
        + "calculate compute,try,expect,choose,pick,serve,people folks,thing,kind type sort,number,value,way,current currently,now,usual usually,normally,exact,correct,available,"
        + "also,still,together,away,anyway,altogether,roughly approximately";

    private const string Synonyms = "begin began start,end finish,buy bought purchase,sell sold,leave depart departure,arrive arrival,delete remove erase,fix repair,"
        + "restart reboot,write wrote written author,build built,teach taught,send sent,meet met,approve approval,maximum max limit,minimum min,phone telephone,"
        + "lead led head manage boss chief,own responsible maintain,child children kid,employee staff,company firm,holiday vacation,warranty guarantee,deliver delivery shipping,"
        + "team group department crew club,class course lesson,app application program software system service,version release,server machine host computer,link url";

    /// <summary>Each can stand for a question word: "at what time" is "when".</summary>
    private static readonly (Asks Asks, string Words)[] Kinds =
    [
        (Asks.Person, "person,contact"),
        (Asks.Place, "place location located situated,address,room,floor,city town,country"),
        (Asks.Time, "date,deadline due,weekday,schedule"),
        (Asks.Time | Asks.Duration | Asks.Frequency, "time,minute,hour,day,week,month,year"),
        (Asks.Duration, "duration period"),
        (Asks.Frequency, "frequency interval"),
        (Asks.Amount, "amount quantity count,capacity volume,total,rate,percent percentage"),
        (Asks.Reason, "reason cause"),
        (Asks.Manner, "method procedure steps command"),
    ];

    private static readonly (Asks Asks, string Words)[] Properties =
    [
        (Asks.Amount, "price cost expensive cheap fee fare charge pay,weight weigh heavy,size big large,height tall high,width wide,depth deep,speed fast,distance far"),
        (Asks.Amount, "temperature hot warm,age old"),
        (Asks.Duration | Asks.Amount, "length"),
        (Asks.Anything, "colour color,name call known"),
    ];

    private static readonly Dictionary<string, Word> ByStem = Read();

    public static IReadOnlyList<Word[]> Opposites { get; } =
    [
        .. ("open close,open shut,begin end,begin stop,leave arrive,maximum minimum,first last,before after,buy sell,add remove,enable disable,install uninstall,import export,"
            + "upload download,send receive,increase decrease,most least,more less,best worst,born die,win lose,next previous,new old,today tomorrow,today yesterday")
            .Split(',').Select(pair => Array.ConvertAll(pair.Split(' '), Of)),
    ];

    public static Word Of(string text) => Stems.Of(text) is var stem && text is not ("founded" or "founder") && ByStem.TryGetValue(stem, out var word)
        // A server does not just serve.
        && (word.IsStrong || word.Text == Stems.Singular(text) || !Stems.Singular(text).EndsWith("er", StringComparison.Ordinal))
            ? word with { Text = text }
            : new(text, stem, WordClass.Content);

    public static bool IsVague(Word word) => word.Text is "current" or "usual" or "normal" or "exact" or "correct" or "available" or "required" or "allowed" or "expected";

    private static Dictionary<string, Word> Read()
    {
        var words = new Dictionary<string, Word>();
        Add(Light, new("", "", WordClass.Light));
        Add(Synonyms, new("", "", WordClass.Content));
        foreach (var (asks, groups) in Kinds)
            Add(groups, new("", "", WordClass.Content, asks));
        foreach (var (asks, groups) in Properties)
            Add(groups, new("", "", WordClass.Content, asks) { IsProperty = true });
        return words;

        void Add(string groups, Word kind)
        {
            foreach (var group in groups.Split(',').Select(group => group.Split(' ')))
                foreach (var text in group)
                    words[Stems.Of(text)] = kind with { Text = text, Key = Stems.Of(group[0]) };
        }
    }
}
