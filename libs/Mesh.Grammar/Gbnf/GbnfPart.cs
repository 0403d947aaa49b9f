using Mesh.Grammar.Patterns;

namespace Mesh.Grammar.Gbnf;

/// <summary>A part of a grammar as it was written. Two that look alike are two.</summary>
internal abstract class GbnfPart;

/// <param name="bytes">UTF-8; may be empty.</param>
internal sealed class GbnfText(byte[] bytes) : GbnfPart
{
    public byte[] Bytes => bytes;
}

/// <summary>Any one character of a set.</summary>
internal sealed class GbnfCharacter(CharSet set) : GbnfPart
{
    public CharSet Set => set;
}

/// <summary>What the rule of that name says.</summary>
internal sealed class GbnfName(string name) : GbnfPart
{
    public string Name => name;
}

internal sealed class GbnfSequence(IReadOnlyList<GbnfPart> parts) : GbnfPart
{
    public IReadOnlyList<GbnfPart> Parts => parts;
}

internal sealed class GbnfChoice(IReadOnlyList<GbnfPart> alternatives) : GbnfPart
{
    public IReadOnlyList<GbnfPart> Alternatives => alternatives;
}

/// <param name="most">Null without an end.</param>
internal sealed class GbnfRepetition(GbnfPart part, int least, int? most) : GbnfPart
{
    public GbnfPart Part => part;
    public int Least => least;
    public int? Most => most;
}
