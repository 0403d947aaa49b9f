namespace Mesh.Accounts.Users;

/// <summary>Knows which users an admin has joined.</summary>
public interface IUserJoins
{
    /// <summary>The id of the user to whom this one was joined, or else the same.</summary>
    string PresentId(string id);

    /// <summary>All ids of that user, the present one first.</summary>
    IReadOnlyList<string> IdsOf(string id);
}
