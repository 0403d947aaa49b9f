namespace Router.Api.Features;

/// <summary>Hears what people thought of an answer.</summary>
internal interface IRatingListener
{
    /// <param name="completion">The answer's id.</param>
    void OnRating(string completion, bool up);
}

/// <summary>Where ratings are kept, one JSON object a line.</summary>
internal interface IRatingFile
{
    string FilePath { get; }
}

/// <summary>Bars values from later requests.</summary>
internal interface IValueQuarantine
{
    /// <summary>From now on no request may use a value without an override.</summary>
    /// <param name="value">Its hash, wherever it stands; or the id of a completion, whose answers it is about.</param>
    /// <param name="reason">For people; what is longer than 2000 characters is cut.</param>
    /// <returns>False: no such completion is remembered.</returns>
    bool Quarantine(string value, string reason);
}
