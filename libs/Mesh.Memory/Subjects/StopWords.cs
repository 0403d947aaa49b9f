namespace Mesh.Memory.Subjects;

/// <summary>What a word does in a message.</summary>
internal enum WordUse
{
    /// <summary>Any word that is not listed.</summary>
    Content,
    Pronoun,

    /// <summary>"This", alone or before a noun.</summary>
    Demonstrative,
    Article,

    /// <summary>It joins two nouns into one subject.</summary>
    Link,

    /// <summary>At the start of a message, it continues the question before.</summary>
    Continuation,

    /// <summary>It announces a subject.</summary>
    Introduction,
    Other,
}

/// <summary>The words of a language that name no subject. They never decide whether two questions mean the same. The lists are model-written.</summary>
/// <param name="lists">One for each <see cref="WordUse"/> after the first, with "|" between them. "_" joins the words of an idiom.</param>
internal sealed class StopWords(string lists)
{
    public static readonly StopWords[] Languages =
    [
        new("""
            it its they them their he him his she her | this that these those there | the a an our my your | of | and what_about how_about
            | tell explain describe about discuss talk switch now | what which who whom whose when where why how many much long often
            is are was were be been am do does did have has had can could will would shall should may might must not no yes s t m d ll re ve don doesn isn
            i me we us you to in on at by for from with into as up out or but if so then than also too very really just more some any all one again here
            please thanks thank ok okay hi hello hey great good nice cool fine sure right sorry well interesting see got let like want need know help give show
            use uses using used work works working get go look looking set setting try trying something bit little briefly quick another next today
            question questions problem overview information exactly actually by_the_way got_it is_there are_there there_is there_are time_is_it it_take it_possible
            """),
        new("""
            er sie es ihn ihm sein seine seinen seinem seiner ihre ihren ihrem ihrer dessen deren dort dafür davon damit darauf dazu daran darüber
            | dies dieser diese dieses diesen diesem da | der die das den dem ein eine einen einem einer vom zum zur im beim unser unsere unseren unserem unserer mein meine meinen meinem
            | des von | und was_ist_mit | erzähl erzähle erzählen erkläre erklär erklären beschreibe über reden sprechen jetzt nun
            | was wer wen wem wann wo warum wie welche welcher welches welchen welchem wofür woher viel viele lange oft ist sind war waren wird werden wurde hat habe haben
            kann kannst können muss soll möchte will nicht kein ja nein ich mir mich wir uns du man zu in an am auf aus bei mit nach für um oder aber auch noch denn mal mehr
            etwas kurz bitte danke hallo gut ok okay lass weißt wissen macht funktioniert heißt lautet frage gibt_es es_gibt geht_es erzählen_sie erklären_sie können_sie
            """) { CapitalizesNouns = true },
        new("""
            él ella ellos ellas su sus lo le allí ahí | este esta esto ese esa eso estos estas | el la los las un una al nuestro nuestra mi | de del | y qué_hay_de
            | háblame hablame cuéntame explica explícame describe hablemos sobre acerca ahora | qué que quién quiénes cuál cuáles cuándo dónde cómo cuánto cuánta cuántos cuántas
            es son era fue está están hay ha tiene tengo puede puedo puedes quiero saber hace usa funciona no sí yo me nos te se a en con por para o pero más muy algo
            favor gracias hola vale bien dime pregunta
            """) { OmitsSubjects = true },
        new("""
            il elle ils elles lui son sa ses leur leurs | ce cet cette ces ça cela là | le la les l un une au aux notre nos mon ma | de du des d | et
            | parle parlez parlons explique expliquez décris propos maintenant | que qu qui quoi quel quelle quels quelles quand où comment pourquoi combien est sont était a ai ont
            été peut peux veux fait utilise fonctionne ne n pas oui non je j moi me m nous tu vous on se s t c y à en dans sur avec par pour ou mais plus merci bonjour
            question est_ce y_a_t_il il_y_a faut_il il_faut s_il_te_plaît s_il_vous_plaît
            """),
        new("""
            lui lei esso essa loro suo sua suoi sue lì | questo questa quello quella | il lo la i gli le l un una uno nostro nostra mio mia | di del della dello dell dei delle | e
            | parlami raccontami spiega spiegami descrivi parliamo adesso | che chi cosa cos quale qual quali quando dove come perché quanto quanti è sono era ha ho può posso
            fa usa funziona non sì io mi ci si a al in nel su sul con da per o ma più grazie ciao favore dimmi domanda
            """) { OmitsSubjects = true },
        new("""
            ele ela eles elas dele dela seu sua seus suas lá | este esta isto esse essa isso | o a os as um uma nosso nossa meu minha | de do da dos das | e
            | fale fala conte explique descreva falar sobre agora | que quem qual quais quando onde como quanto quantos é são era foi está tem tenho pode posso faz usa funciona
            não sim eu me você se em no na com por para ou mas mais obrigado obrigada olá favor vamos pergunta
            """) { OmitsSubjects = true },
        new("""
            hij zij ze hem haar hun daar ervan | dit dat deze die | de het een onze mijn | van | en | vertel beschrijf over nu
            | wat wie welk welke wanneer waar waarom hoe hoeveel is zijn was wordt heeft heb kan moet doet werkt niet ja nee ik me mij we je er te in op aan met voor naar of maar
            ook meer iets eens bedankt hallo vraag
            """),
        new("""
            on ona ono oni jego jej ich go nim niej niego tam | ten ta to tego tej tym | nasz nasza mój moja | | a i | opowiedz wyjaśnij opisz o teraz
            | co kto jaki jaka jakie jakim jakiego który która które którym kiedy gdzie jak dlaczego ile czy czym jest są był ma mam może nie tak ja mi się w na z do od dla
            lub ale proszę dziękuję cześć pytanie
            """) { OmitsSubjects = true },
        new("""
            он она оно они его её ее их ему ей им него неё нее них нему ней нём нем ним там туда | этот эта это эти этого этой этом | наш наша нашем нашего мой моя | | а и
            | расскажи расскажите объясни опиши поговорим о об про теперь | что кто кем чем какой какая какое какие каком какого какую каков какова когда где куда как почему
            зачем сколько ли такое такой есть был была было были можно нужно делает не да нет я мне меня мы нас ты вы в во на с к у по за из от до для или но же ещё
            давай пожалуйста спасибо привет хорошо понятно вопрос
            """),
        new("""
            它 他 她 它们 他们 她们 那里 那儿 | 这 这个 那个 这些 那些 该 | | 的 | 那 那么 还有 | 介绍 讲讲 说说 谈谈 聊聊 讲 解释 关于 告诉 了解 现在
            | 什么 谁 哪 哪个 哪些 哪里 哪儿 时候 何时 怎么 怎么样 如何 为什么 多少 几 是 在 有 了 吗 呢 吧 不 我 我们 你 您 请 请问 给 跟 想 一下 一个 可以 应该 其他 使用 做 和 谢谢 你好 好的 问题
            """) { OmitsSubjects = true },
        new("""
            それ あれ 彼 彼女 そこ | その この あの これ | | の | では じゃあ | について 教えて 説明して
            | 何 誰 どの どこ どれ いつ なぜ どう いくら は が を に で と も か です ます ました して います ください 私 ありがとう こんにちは
            """) { OmitsSubjects = true },
    ];

    /// <summary>Pronouns that can mean a person. Many languages use them for things too.</summary>
    public static readonly HashSet<string> Personal = [.. "he him his she her er sie él ella il elle lui lei ele ela hij zij on ona он она 他 她".Split(' ')];

    /// <summary>By word in lower case.</summary>
    public Dictionary<string, WordUse> Uses { get; } = lists.Split('|')
        .SelectMany((list, i) => list.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Select(word => (word, (WordUse)(i + 1)))).ToDictionary();

    /// <summary>A capital letter does not make a name.</summary>
    public bool CapitalizesNouns { get; private init; }

    /// <summary>A follow-up needs no pronoun.</summary>
    public bool OmitsSubjects { get; private init; }
}
