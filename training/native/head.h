// The model's head and the cross entropy over the whole vocabulary.
#pragma once
#include <cmath>

#include "layer.h"

class Head {
public:
    Norm norm;

    // weights is (vocabulary, WIDTH) and stays the caller's.
    void load(const float* weights, int vocabulary) {
        _weights = weights;
        for (int first = 0; first < vocabulary; first += PIECE) {
            const float* rows = weights + size_t(first) * WIDTH;
            int count = std::min(PIECE, vocabulary - first);
            _forward.emplace_back().fill(WIDTH, count, [=](int k, int n) { return rows[n * WIDTH + k]; });
            _backward.emplace_back().fill(count, WIDTH, [=](int k, int n) { return rows[k * WIDTH + n]; });
        }
    }

    // The mean loss in nats of the first `count` states. `states` has whole blocks of rows, and becomes its own gradient.
    float loss(Buffer& states, const int* targets, int count) {
        int rows = states.size() / WIDTH;
        Left normed, odds;
        norm.forward(states.data(), rows, normed);
        Buffer right(rows), rivals(rows), gradient(rows * WIDTH);
        for (int t = 0; t < count; t++)
            for (int i = 0; i < WIDTH; i++)
                right[t] += widen(*normed.at(t, i)) * widen(narrow(_weights[size_t(targets[t]) * WIDTH + i]));
        // Each other token's odds against the right one need no second pass for a maximum, so a piece of the vocabulary is done with at once.
        for (size_t piece = 0; piece < _forward.size(); piece++) {
            odds.shape(rows, _forward[piece].height * SIDE);
            multiply(normed, _forward[piece], nullptr, nullptr, [&](int m, int n, const Sums& logits) {
                for (int i = 0, t = m * SIDE; i < SIDE; i++, t++) {
                    int target = t < count ? targets[t] - piece * PIECE - n * SIDE : -1;
                    float sum = 0, level = right[t], row[SIDE];
#pragma omp simd
                    for (int j = 0; j < SIDE; j++)
                        row[j] = std::exp(std::clamp(logits.at[i][j] - level, -60.f, 60.f));
                    if (target >= 0 && target < SIDE)
                        row[target] = 0;
#pragma omp simd reduction(+ : sum)
                    for (int j = 0; j < SIDE; j++)
                        sum += widen(odds[m][n].at[i][j] = narrow(row[j]));
                    rivals[t] += sum;
                }
            });
            multiply(odds, _backward[piece], nullptr, nullptr, into<true>(gradient.data(), WIDTH));
        }
        float loss = 0;
        for (int t = 0; t < count; t++) {
            loss += std::log1p(rivals[t]) / count;
            for (int i = 0; i < WIDTH; i++)
                gradient[t * WIDTH + i] = (gradient[t * WIDTH + i] - rivals[t] * _weights[size_t(targets[t]) * WIDTH + i]) / ((1 + rivals[t]) * count);
        }
        std::fill(states.begin(), states.end(), 0.f);
        norm.backward(normed, gradient.data(), states.data());
        return loss;
    }

private:
    static constexpr int PIECE = 768;
    const float* _weights;
    std::vector<Right> _forward, _backward;
};
