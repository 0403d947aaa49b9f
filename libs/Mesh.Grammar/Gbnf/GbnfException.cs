namespace Mesh.Grammar.Gbnf;

/// <summary>A grammar that is malformed or beyond a bound; the message says why, after "Invalid 'grammar': ".</summary>
internal sealed class GbnfException(string message) : Exception(message);
