namespace Mesh.Memory.Words;

/// <summary>What a word does in a message. It never decides whether two questions mean the same.</summary>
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
